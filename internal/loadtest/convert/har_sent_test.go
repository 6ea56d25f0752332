package convert

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAHARIsConvertedToTheRequestsThatTheBrowserReallySent(t *testing.T) {
	const ok, text = `"status": 200`, `"postData": {"mimeType": "application/json", "text": "{}"}`
	header := func(name, value string) string {
		return fmt.Sprintf(`"headers": [{"name": %q, "value": %q}]`, name, value)
	}
	// entry, request and response are members of the second HAR entry. The job file must contain the text has, and must
	// not contain the text lacks. In the job file's comments, "not taken over" marks a part of a request that was not
	// converted, and "Left out" a whole request.
	for name, c := range map[string]struct{ entry, request, response, has, lacks string }{
		"cached":          {`"_fromCache": "disk",`, `"method": "GET"`, ok, "the browser took", "/second"},
		"cached, Safari":  {`"_fetchType": "Memory Cache",`, `"method": "GET"`, ok, "from its cache", "/second"},
		"not cached":      {`"_fromCache": false,`, `"method": "GET"`, ok, "/second", "Left out"},
		"blocked":         {"", `"method": "GET"`, `"_error": "net::ERR_BLOCKED_BY_CLIENT"`, "blocked", "/second"},
		"aborted":         {"", `"method": "GET"`, `"_error": "net::ERR_ABORTED"`, "no response to this", "Left out"},
		"revalidated":     {"", header("if-none-match", "etag-1"), `"status": 304`, "status 304", "etag-1"},
		"conditional PUT": {"", `"method": "PUT", ` + header("If-None-Match", "*"), ok, "If-None-Match", "Left out"},
		"no body":         {"", `"method": "POST", "bodySize": 55`, ok, "not taken over: the body", "body:"},
		"part of a body":  {"", `"method": "POST", "bodySize": 55, ` + text, ok, "53 of the 55 bytes", "Left out"},
		"a compressed body that the HAR has decoded": {
			"", `"method": "POST", "bodySize": 22, ` + text + ", " + header("content-encoding", "gzip"), ok,
			"not taken over: Content-Encoding: gzip", "content-encoding",
		},
		"type": {"", `"method": "POST", "bodySize": 2, ` + text, ok, "application/json", "not taken over"},
	} {
		file, err := HAR(fmt.Appendf(nil, `{"log": {"entries": [
			{"request": {"url": "http://shop/first"}, "response": {"status": 200}},
			{%s "request": {"url": "http://shop/second", %s}, "response": {%s}}]}}`,
			c.entry, c.request, c.response), HAROptions{})
		require.NoError(t, err, name)
		require.Contains(t, string(file.Text), c.has, name)
		require.NotContains(t, string(file.Text), c.lacks, name)
		parse(t, file)
	}
}
