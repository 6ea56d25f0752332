module example.com/depot

go 1.26.0
