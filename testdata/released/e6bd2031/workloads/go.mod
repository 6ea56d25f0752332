module example.com/workloads

go 1.26.0
