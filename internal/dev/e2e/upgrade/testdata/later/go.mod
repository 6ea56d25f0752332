// The path lets this module import internal packages.
module github.com/windtunnel/windtunnel/later

go 1.26.0
