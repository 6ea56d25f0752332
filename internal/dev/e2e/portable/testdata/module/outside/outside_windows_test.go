package outside

import (
	"os"
	"syscall"
	"testing"
)

func TestNamedPipe(t *testing.T) { os.Open(`\\.\pipe\windtunnel-missing`) }

func TestLibrary(t *testing.T) { syscall.LoadDLL("windtunnel-missing.dll") }
