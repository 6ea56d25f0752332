package shop

// inC has the operations of c.go. A script that needs none of them runs without that file.
var inC = map[string]func(path, other string){}
