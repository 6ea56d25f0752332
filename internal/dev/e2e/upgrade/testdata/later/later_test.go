package later

import (
	"testing"

	"github.com/windtunnel/windtunnel/internal/abi/records"
)

func TestOrdinary(*testing.T) {}

func TestWithALaterLibrary(*testing.T) { records.Protocol.Send("1000", "") }
