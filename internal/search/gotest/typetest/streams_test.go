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

func TestBlockedSendIsDoubtedOnlyIfTheCallerCouldReceiveFromIt(t *testing.T) {
	p, tests := testsWith(t, "./streams", nil)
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
