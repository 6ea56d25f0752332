module example.com/beats

go 1.26.0
