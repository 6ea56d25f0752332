package typetest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/program"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/account"
)

// A failure is doubted if the generated test may have caused it, here by not reading a channel. streams.go marks a send
// as "unread" if the type's caller could receive from the channel, and as "private" if it could not.
func TestBlockedSendIsDoubtedOnlyIfTheCallerCouldReceiveFromIt(t *testing.T) {
	p, tests := generateAndCheck(t, "./streams", nil)
	file := filepath.Join(p.Folder, "streams.go")
	source, err := os.ReadFile(file)
	require.NoError(t, err)
	for i, line := range strings.Split(string(source), "\n") {
		isUnread := strings.HasSuffix(line, "// unread")
		if !isUnread && !strings.HasSuffix(line, "// private") {
			continue
		}
		stuck := []program.Goroutine{{State: "chan send", File: file, Line: i + 1}}
		doubt := p.Doubt(tests["Feed"], Failure{Kind: program.Leak, Program: parse(t, "Publish;Work"), Stuck: stuck})
		require.Equal(t, isUnread, doubt == account.Unread, line)
	}
}
