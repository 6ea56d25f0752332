package eventtext

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The literal texts in these tests come from traces that released versions have written. Do not change them to fit the
// code.

func TestLinksAndMessagesRoundTrip(t *testing.T) {
	require.Equal(t, "a → b", Link("a", "b"))
	from, to, ok := ParseLink(Link("a", "b"))
	require.True(t, ok)
	require.Equal(t, []string{"a", "b"}, []string{from, to})

	text := Message("a", "b", WithSize("high", 7))
	require.Equal(t, "a → b high, 7 bytes", text)
	require.Equal(t, Message("a", "b", "high"), WithoutDetails(text))
	require.Equal(t, `error "a, b"`, WithoutSize(WithSize(`error "a, b"`, 3)))
	require.Equal(t, "put a, b", WithoutSize("put a, b"))
	from, to, ok = ParseMessage(text)
	require.True(t, ok)
	require.Equal(t, []string{"a", "b"}, []string{from, to})
	_, _, ok = ParseMessage("boot")
	require.False(t, ok)
}

func TestChangesRoundTrip(t *testing.T) {
	require.Equal(t, "exit 3", ExitWith(3))
	for text, change := range map[string]Change{
		"boot": Boot, "crash": Crash, "exit": Exit, "exit 3": Exit, "stop": Stop, "pause": Pause, "resume": Resume,
	} {
		require.Equal(t, change, ParseChange(text))
	}
}

func TestFaultsRoundTrip(t *testing.T) {
	for word, verb := range map[string]Verb{
		"begins:": Begins, "ends:": Ends, "partition": Partition, "heal": Heal, "hold": Hold, "release": Release,
	} {
		text := Fault(verb, "[a b] | [c]")
		require.Equal(t, word+" [a b] | [c]", text)
		decoded, subject := ParseFault(text)
		require.Equal(t, verb, decoded)
		require.Equal(t, []string{"a", "b", "c"}, Names(subject))
		require.Equal(t, verb == Partition, IsPartition(text))
		decoded, _ = ParseFault(word)
		require.Equal(t, verb, decoded)
	}
}

func TestClocksRoundTrip(t *testing.T) {
	for text, clock := range map[string]Clock{
		"wall clock at true time 1.5s":  {Sets: WallOffset, Offset: 1500 * time.Millisecond},
		"wall clock at true time -1m0s": {Sets: WallOffset, Offset: -time.Minute},
		"wall clock fast by -20 ppm":    {Sets: WallDrift, PPM: -20},
		"steady clock fast by 300 ppm":  {Sets: MonotonicDrift, PPM: 300},
	} {
		require.Equal(t, text, clock.String())
		decoded, ok := ParseClock(text)
		require.True(t, ok, text)
		require.Equal(t, clock, decoded)
	}
	for _, text := range []string{"", "boot", "wall clock at true time soon"} {
		_, ok := ParseClock(text)
		require.False(t, ok, text)
	}
}

func TestLogLevelsRoundTrip(t *testing.T) {
	for level := slog.LevelDebug - 1; level <= slog.LevelError+1; level++ {
		var line strings.Builder
		slog.New(NewLogHandler(&line)).Log(t.Context(), level, "hello")
		require.Equal(t, "level="+level.String()+" msg=hello\n", line.String())
		require.Equal(t, level < slog.LevelWarn, IsBelowWarning(line.String()), level)
	}
}
