module example.com/crashes

go 1.26.0
