package explore

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/choice"
)

func TestAReplayOnAnotherPlatformNeverSaysGone(t *testing.T) {
	passes := Outcome{Go: "go1.25.1", Config: []Setting{{"server cache", "Redis 7.0.15"}}}
	replay := func(change func(*File)) string {
		fails := passes
		fails.Failure = &Failure{Key: "a.go:1"}
		file := NewFile("test", "random", 1, fails, nil)
		change(&file)
		answer, err := ReplayNearby(t.Context(), file, func(choice.Chooser, bool) Outcome { return passes }, 5)
		require.NoError(t, err)
		require.Positive(t, answer.Tried)
		return answer.Explain(file)
	}
	require.Contains(t, replay(func(*File) {}), "replayed: gone")
	for want, change := range map[string]func(*File){
		`, but the failure was recorded with "plan9/386"`:            func(f *File) { f.Arch = "plan9/386" },
		`by go1.25.1, but the failure was recorded with "go1.27.0"`:  func(f *File) { f.Go = "go1.27.0" },
		`node cache runs Redis 7.0.15, but the failure was recorded`: func(f *File) { f.Config["server cache"] = "9" },
	} {
		text := replay(change)
		require.Contains(t, text, "replayed: cannot tell: the file is from another processor, Go or server")
		require.Contains(t, text, want)
		require.NotContains(t, text, "gone")
	}
}
