module example.com/hard

go 1.27.0

require github.com/windtunnel/windtunnel v0.0.0

require github.com/anishathalye/porcupine v1.3.1 // indirect
