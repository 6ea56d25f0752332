package standin

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Table lists the HTTP requests and mails that a stand-in for an external service has received. It leaves out reads,
// ignored paths and idempotent repetitions.
func TestOnlyCallsWithAnEffectCount(t *testing.T) {
	const (
		start, body = " HTTP/1.1\r\nHost: a\r\n", "Content-Length: 1\r\n\r\n5"
		letter      = "EHLO a\r\nMAIL FROM:<a>\r\nRCPT TO:<b>\r\nDATA\r\nSubject: Hi\r\n\r\nDATA\r\n.\r\nQUIT\r\n"
	)
	for stream, want := range map[string]struct { // Each stream is sent twice.
		rows     string // the expected rows of the table
		complete bool   // false if some calls cannot be read, as with TLS or HTTP/2
	}{
		"GET /a" + start + "\r\nPOST /b" + start + body:     {"POST /b 5;POST /b 5;", true},
		"POST /b" + start + "Idempotency-Key: k\r\n" + body: {"POST /b 5;", true},
		"PUT /b" + start + body:                             {"PUT /b 5;", true},
		"POST /ignored?a" + start + body:                    {"", true},
		letter:                                              {"MAIL TO:<b> Hi;MAIL TO:<b> Hi;", true},
		"EHLO a\r\nSTARTTLS\r\n":                            {"", false},
		"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n":                  {"", false},
		"\x16\x03\x01":                                      {"", false},
	} {
		table, complete := Table(Received{Streams: [][]byte{[]byte(stream), []byte(stream)}}, func(path string) bool {
			return path == "/ignored"
		})
		rows := ""
		for _, row := range table.Rows {
			rows += row.Values[0].Text + " " + row.Values[1].Text + ";"
		}
		require.Equal(t, want.rows, rows, stream)
		require.Equal(t, want.complete, complete, stream)
	}
}
