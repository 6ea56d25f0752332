package http

import (
	"bufio"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// checkBrief compares readFast, the fast path that parses simple responses, with net/http on the raw response in
// answer. Both must leave the same bytes of the connection unread. It reports whether the fast path accepted the
// response.
func checkBrief(t *testing.T, answer string) (taken bool) {
	brief := bufio.NewReader(strings.NewReader(answer))
	_, _ = brief.Peek(1)
	before := brief.Buffered()
	got, taken := readFast(brief, 1000, func(int) bool { return false })
	if !taken {
		require.Equal(t, before, brief.Buffered(), "the fast path has consumed a response that it declined")
		return false
	}
	full := bufio.NewReader(strings.NewReader(answer))
	want, err := http.ReadResponse(full, &http.Request{Method: http.MethodGet})
	require.NoError(t, err)
	body, err := io.ReadAll(want.Body)
	require.NoError(t, err)
	require.NoError(t, want.Body.Close())
	require.Equal(t, want.StatusCode, got.status)
	var kept Answer
	got.copyInto(&kept)
	require.Equal(t, want.Header["Content-Encoding"], kept.Header["Content-Encoding"])
	require.Equal(t, string(body), string(kept.Body))
	kept.parseHeader()
	for name, values := range kept.Header { // net/http adds Cache-Control for Pragma
		require.Equal(t, want.Header[name], values)
	}
	require.NotEmpty(t, kept.Header)
	require.False(t, want.Close)
	require.Empty(t, want.Cookies())
	require.Equal(t, full.Buffered(), brief.Buffered())
	return true
}

// briefAnswers maps raw responses to whether the fast path accepts them.
var briefAnswers = map[string]bool{
	okAnswer: true,
	"HTTP/1.1 200 OK\r\ncontent-encoding: br\r\nContent-Length: 1\r\n\r\na":                                   true,
	"HTTP/1.1 404 Not Found\r\nServer: x\r\nConnection: Keep-Alive\r\ncontent-length:  3 \r\n\r\nabcHTTP/1.1": true,
	"HTTP/1.1 200\r\nContent-Length: 0\r\n\r\n":                                                               true,

	"HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nab":                                  false,
	"HTTP/1.1 200 OK\r\nContent-Length: 3\r\n":                                        false,
	"HTTP/1.1 200 OK\r\n\r\n":                                                         false,
	"HTTP/1.1 200 OK\nContent-Length: 0\n\n":                                          false,
	"HTTP/1.0 200 OK\r\nContent-Length: 0\r\n\r\n":                                    false,
	"HTTP/1.1 100 Continue\r\nContent-Length: 0\r\n\r\n":                              false,
	"HTTP/1.1 204 No Content\r\nContent-Length: 0\r\n\r\n":                            false,
	"HTTP/1.1 302 Found\r\nContent-Length: 0\r\n\r\n":                                 false,
	"HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n":               false,
	"HTTP/1.1 200 OK\r\nContent-Length: 0\r\nSet-Cookie: a=b\r\n\r\n":                 false,
	"HTTP/1.1 200 OK\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nab":             false,
	"HTTP/1.1 200 OK\r\nContent-Length: +1\r\n\r\na":                                  false,
	"HTTP/1.1 200 OK\r\nContent-Length: -1\r\n\r\na":                                  false,
	"HTTP/1.1 200 OK\r\nContent-Length: -0\r\n\r\n":                                   false,
	"HTTP/1.1 200 OK\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n": false,
	"HTTP/1.1 200 OK\r\nContent-Length : 1\r\n\r\na":                                  false,
	"HTTP/1.1 200 OK\r\nX: y\r\n folded\r\nContent-Length: 1\r\n\r\na":                false,
	"HTTP/1.1 200 OK\r\nContent-Length: 1000\r\n\r\n" + strings.Repeat("a", 1000):     false,
	"":                  false,
	"\r\n":              false,
	"SSH-2.0-Other\r\n": false,
}

func TestTheFastPathTakesOnlyPlainResponses(t *testing.T) {
	for answer, plain := range briefAnswers {
		require.Equal(t, plain, checkBrief(t, answer), "%q", answer)
	}
}

func FuzzBriefAnswer(f *testing.F) {
	need.AddSeeds(f, slices.Sorted(maps.Keys(briefAnswers))...)
	f.Fuzz(func(t *testing.T, answer string) { checkBrief(t, answer) })
}
