module example.com/flakes

go 1.25
