package http

import (
	"bytes"
	"compress/gzip"
	"math/rand/v2"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
)

// response returns a response with status 200. whole is false if only the beginning of its body was read.
func response(encoding string, body []byte, whole bool) Answer {
	got := Answer{Header: http.Header{}, Body: body, Whole: whole}
	got.Status, got.Outcome = http.StatusOK, stats.OK
	if encoding != "" {
		got.Header.Set("Content-Encoding", encoding)
	}
	return got
}

// causeOf returns why a response fails a check, or "".
func causeOf(got Answer, check load.Check) string {
	newChecks([]load.Check{check}).judge(&got)
	return got.Cause
}

// halfOfGzip returns the first half of a long compressed body that begins with a text.
func halfOfGzip(t *testing.T, text string) []byte {
	noise := make([]byte, 200<<10)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = w.Write(append([]byte(text), noise...))
	require.NoError(t, w.Close())
	return packed.Bytes()[:packed.Len()/2]
}

func TestAnUndecodableBodyMeetsNoCheckAndProvidesNoValue(t *testing.T) {
	responses := []Answer{response("gzip", halfOfGzip(t, "Exception"), true)}
	for _, encoding := range []string{"gzip", "deflate", "br", "zstd", "compress", "identity, gzip"} {
		responses = append(responses, response(encoding, []byte("NullPointerException at Cart.java:17"), true))
	}
	extractor, err := NewExtractor([]load.Provide{
		{Name: "all"}, {Name: "text", Pattern: ".*"}, {Name: "path", Path: "$"},
	})
	require.NoError(t, err)
	for _, got := range responses {
		for _, check := range []load.Check{
			{Kind: load.CheckBody, Want: "Cart"}, {Kind: load.CheckNoBody, Want: "Error"},
			{Kind: load.CheckMatches, Want: ".*"}, {Kind: load.CheckJSON, Want: "null"},
			{Kind: load.CheckNoJSON, Name: "/errors"},
		} {
			require.Equal(t, "check: "+errUndecodable.Error(), causeOf(got, check), "%v %+v", got.Header, check)
		}
		require.Empty(t, causeOf(got, load.Check{Want: "200"}), "this check does not need the body")
		require.Empty(t, extractor.From(got), got.Header)
		require.ErrorIs(t, extractor.WhyNot(got, "text"), errUndecodable)
	}
}

func TestACheckForAbsenceNeedsABodyThatWasRead(t *testing.T) {
	noErrors := load.Check{Kind: load.CheckNoJSON, Name: "/errors"}
	noException := load.Check{Kind: load.CheckNoBody, Want: "Exception"}
	for name, c := range map[string]struct {
		got   Answer
		check load.Check
		want  string
	}{
		"an error page":     {response("", []byte("<h1>Sorry</h1>"), true), noErrors, "check: " + errNotJSON.Error()},
		"long JSON":         {response("", []byte(`{"errors": [1`), false), noErrors, "check: " + errLongBody.Error()},
		"a byte order mark": {response("", []byte("\ufeff{}"), true), noErrors, ""},
		"no content":        {response("", nil, true), noErrors, ""},
		"HEAD":              {response("gzip", nil, true), noException, ""},
		"long, with the unwanted text in the part that was read": {
			response("gzip", halfOfGzip(t, "Exception"), false), noException, noException.Failure(),
		},
		"long, without the unwanted text in the part that was read": {
			response("gzip", halfOfGzip(t, "Welcome"), false), noException, "check: " + errLongBody.Error(),
		},
	} {
		require.Equal(t, c.want, causeOf(c.got, c.check), name)
	}
}
