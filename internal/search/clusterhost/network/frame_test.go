package network

import (
	"strings"
	"testing"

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
