module example.com/sharing

go 1.25
