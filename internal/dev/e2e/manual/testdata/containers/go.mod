module example.com/containers

go 1.26.0
