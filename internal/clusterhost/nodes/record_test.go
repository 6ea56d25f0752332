package nodes

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAnExcerptIsTheFirstLineOfTextOrASize(t *testing.T) {
	for data, want := range map[string]string{
		"PUT /x HTTP/1.1\r\nHost: a\r\n\r\n7\n8":     "PUT /x: 7",
		"HTTP/1.1 200 OK\r\nDate: today\r\n\r\n\x00": "200 OK",
		"PING\r\n":                "PING",
		"\x16\x03\x01":            "3 bytes",
		"a\xffb":                  "3 bytes",
		"":                        "0 bytes",
		strings.Repeat("€", 1000): strings.Repeat("€", maxExcerpt) + "…",
	} {
		require.Equal(t, want, excerpt([]byte(data)))
	}
}

func TestAPointBelongsToTheNearestWindow(t *testing.T) {
	windows := []window{{3, 10, 20}, {70, 1000, 1010}}
	for at, want := range map[time.Duration]uint64{0: 3, 15: 3, 22: 3, 998: 70, 1005: 70, 1012: 70} {
		require.Equal(t, want, stepAt(windows, at), at)
	}
	require.Zero(t, stepAt(nil, 1))
}
