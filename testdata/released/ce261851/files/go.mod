module example.com/files

go 1.26.0
