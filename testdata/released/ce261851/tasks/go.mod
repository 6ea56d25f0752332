module example.com/tasks

go 1.26.0
