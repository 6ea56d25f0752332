package typesearch

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/program"
	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/search/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/search/gotest/typetest"
)

func TestRacesWithOneCauseAreOneFinding(t *testing.T) {
	found, err := typetest.Load(t.Context(), "../typetest/testdata", nil, []string{"./varied"})
	require.NoError(t, err)
	file := filepath.Join(found[0].Folder, "varied.go")
	source, err := os.ReadFile(file)
	require.NoError(t, err)
	// race returns a data race between the two lines of varied.go whose comments are the words of key. These words also
	// serve as the names of the functions.
	race := func(key string) explain.Finding {
		f := explain.Finding{Key: key}
		f.Program = &program.Finding{Kind: program.Race}
		for comment := range strings.FieldsSeq(key) {
			before, _, _ := strings.Cut(string(source), "// "+comment)
			f.Accesses = append(f.Accesses,
				[]records.Frame{{Function: comment, File: file, Line: strings.Count(before, "\n") + 1}})
		}
		return f
	}
	s := &suite{tests: map[string]generated{testKey("", ""): {pkg: found[0]}}}
	// keys merges findings, and returns the keys of the findings that are kept.
	keys := func(all ...explain.Finding) (keys []string) {
		kept, merged := s.Merge(all)
		require.Len(t, all, len(kept)+len(merged))
		for _, f := range kept {
			keys = append(keys, f.Key)
		}
		return keys
	}
	first, twin := race("locked unlocked"), race("unlocked locked")
	require.Equal(t, []string{first.Key}, keys(first, twin, race("shared unlocked")))
	require.Len(t, keys(first, race("locked shared")), 2, "the races share only the locked access")

	// readBy returns a race between a locked access and a read in a closure of the generated test.
	readBy := func(closure string) explain.Finding {
		f := race("locked")
		f.Accesses = append(f.Accesses, []records.Frame{{Function: "varied." + typetest.Prefix + "Store." + closure}})
		return f
	}
	require.Len(t, keys(readBy("func1"), readBy("func1"), readBy("func2")), 2, "each closure is its own cause")

	accepted, otherLine := first, race("locked unlocked")
	accepted.Known, accepted.Accepted = true, "it does no harm"
	otherLine.Accesses[1][0].Line++
	require.Len(t, keys(accepted, twin, race("shared unlocked")), 1, "both races have the accepted access")
	require.Len(t, keys(first, otherLine), 1)
	require.Len(t, keys(accepted, otherLine), 2, "another line of the function is not accepted")
	otherMethod := race("unlocked unlocked")
	otherMethod.Accesses[1][0].Function = "added"
	require.Len(t, keys(accepted, otherMethod), 2, "a second method lacks the lock")

	twin.Known = true
	require.Equal(t, []string{twin.Key}, keys(first, twin))
	require.Len(t, keys(twin, twin), 2, "a finding with an existing failure file is never merged")
	twin.Note = "it is in a stub"
	require.Len(t, keys(first, twin), 2, "a failure is not merged with a note")
	other := race("locked shared")
	other.Note = "it is in a stub"
	require.Len(t, keys(twin, other), 1, "notes with one reason are listed together")
}
