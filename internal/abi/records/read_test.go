package records

import (
	"encoding/binary"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

func encoded(t testing.TB, kind Kind, name, text, stack string) []byte {
	data, err := binary.Append(nil, binary.NativeEndian, shm.Entry{
		Kind: uint64(kind), At: 7, NameLen: uint64(len(name)), TextLen: uint64(len(text)), StackLen: uint64(len(stack)),
	})
	require.NoError(t, err)
	return append(data, name+text+stack...)
}

func TestEntriesMayHaveAnyText(t *testing.T) {
	file := filepath.FromSlash("C:/a b.go")
	data := append(encoded(t, Failed, "TestX", "a\x00\n\tb", "p.F\tC:/a b.go:3\n"), encoded(t, Ended, "", "", "")...)
	entries, err := decode(data)
	require.NoError(t, err)
	require.Equal(t, []Entry{
		{Kind: Failed, At: 7, Name: "TestX", Text: "a\x00\n\tb", Stack: []Frame{{"p.F", file, 3}}},
		{Kind: Ended, At: 7},
	}, entries)
}

func TestEntriesThatAreCutOffAreAnError(t *testing.T) {
	data := encoded(t, Failed, "TestX", "text", "p.F\ta.go:3\n")
	for size := 1; size < len(data); size++ {
		_, err := decode(data[:size])
		require.ErrorIs(t, err, errDamaged, size)
	}
}

func TestCrashesAreDistinguishedFromExits(t *testing.T) {
	require.False(t, Log{Entries: []Entry{{Kind: Exit}}}.Crashed())
	require.False(t, Log{Dump: "SIGQUIT: quit\n"}.Crashed(), "a SIGQUIT from the host is no crash")
	require.True(t, Log{Dump: "panic: SIGQUIT: quit\n"}.Crashed())
	require.True(t, Log{Race: []Frame{{}}}.Crashed())
}
