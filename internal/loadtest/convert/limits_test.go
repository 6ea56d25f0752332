package convert

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/jobspec"
)

// entities returns the components of an OpenAPI document with n schemas, S0 to Sn-1. The function schema builds each
// schema from the references to all other schemas.
func entities(n int, schema func(refs []string) string) string {
	var out strings.Builder
	out.WriteString("components: {schemas: {")
	for i := range n {
		var refs []string
		for k := range n - 1 {
			refs = append(refs, fmt.Sprintf("{$ref: '#/components/schemas/S%d'}", (i+k+1)%n))
		}
		fmt.Fprintf(&out, "S%d: %s,", i, schema(refs))
	}
	return out.String() + "}}"
}

func TestSchemasExpandWithinLimits(t *testing.T) {
	properties := func(refs []string) (text string) {
		for i, ref := range refs {
			text += fmt.Sprintf("p%d: %s, ", i, ref)
		}
		return "properties: {" + text + "}"
	}
	only := func(schema string) string { return entities(1, func([]string) string { return schema }) }
	const cut = "no value was found within the limits"
	for _, c := range []struct{ components, note string }{
		{entities(12, func(refs []string) string { return "{" + properties(refs) + "}" }), "optional properties"},
		{entities(12, func(refs []string) string { return "{required: [p0, p1, p2], " + properties(refs) + "}" }), cut},
		{entities(12, func(refs []string) string { return "{oneOf: [" + strings.Join(refs, ",") + "]}" }), cut},
		{only("{type: array, minItems: 1000000000000}"), cut},
		{only("{type: string, minLength: 1e100}"), cut},
		{only("{minProperties: 1000000000}"), cut},
		{only("{$ref: '#/components/schemas/S0'}"), ""},
	} {
		file, err := convertOperation("3.0.3", jsonBody("{$ref: '#/components/schemas/S0'}"), c.components)
		require.NoError(t, err)
		require.Less(t, len(file.Text), 8<<10)
		requireNote(t, file, c.note)
		parse(t, file)
	}
}

func TestABodyBeyondTheLimitsDoesNotAffectOtherOperations(t *testing.T) {
	var fields []string
	for i := range 4096 {
		fields = append(fields, fmt.Sprint("field", i))
	}
	post := func(media string) string {
		return "{post: {requestBody: {content: {application/json: " + media + "}}}}"
	}
	a, err := readOpenAPI([]byte("{openapi: 3.0.0, paths: {/large: "+
		post("{schema: {required: ["+strings.Join(fields, ",")+"]}}")+", /small: "+post("{example: {item: tea}}")+"}}"),
		"a.yaml")
	require.NoError(t, err)
	convert := func() string {
		j := &job{sharesRate: true}
		a.addOperations(j)
		require.NoError(t, a.files.err)
		require.Len(t, j.requests, 2)
		return string(j.text())
	}
	text := convert()
	require.Contains(t, text, "no value was found within the limits")
	require.Contains(t, text, `{"item":"tea"}`)
	// totalSteps measures the work of generating example values: a step is about one keyword or value of a schema.
	require.Less(t, a.totalSteps, maxTotalSteps/jobspec.MaxWorkflows, "a job has room for that many such bodies")

	a.totalSteps = maxTotalSteps + 1
	require.Contains(t, convert(), "the values before it have used up the limit")
}

func TestInputOverALimitIsRefused(t *testing.T) {
	for text, want := range map[string]string{
		"openapi: 3.0.0\na: &a [*a]":                         "nested more than 200 levels",
		strings.Repeat("[", 300) + strings.Repeat("]", 300):  "nested more than 200 levels",
		"openapi: 3.0.0\npaths: {/a: {$ref: '#/paths/~1a'}}": "paths./a: the references form a cycle",
	} {
		_, err := OpenAPI([]byte(text), "a.yaml", "")
		require.ErrorContains(t, err, want)
	}
	almostFull := parser{values: maxInputValues - 20}
	_, err := almostFull.parse([]byte("a: &a [1, 1]\nb: &b [*a, *a]\nc: [*b, *b]"), true)
	require.ErrorIs(t, err, errTooLarge, "aliases count with all that they stand for")
	_, err = convertItem(`"url": "http://h/{{v}}"`, "",
		`"variable": [{"key": "v", "value": "`+strings.Repeat("{{v}}", 100)+`"}],`)
	require.ErrorContains(t, err, "the variable v makes a text longer than 1 MiB")
}

// If a conversion is given a target URL, every request of the job goes there, whichever hosts the input names.
func TestNoRequestBypassesTheTarget(t *testing.T) {
	const target = "http://127.0.0.1:7000"
	for name, convert := range map[string]func() (*File, error){
		"curl":          func() (*File, error) { return Curl("curl -X DELETE https://ann:s@a.example/x", "", target) },
		"curl variable": func() (*File, error) { return Curl(`curl "${URL:-http://a.example/v1}/x"`, "", target) },
		"curl URL":      func() (*File, error) { return Curl(`curl -G -d a=1 "$URL"`, "", target) },
		"HAR": func() (*File, error) {
			text := strings.Replace(harRecording, "http://127.0.0.1:8080/login", "https://127.0.0.1:8080/login", 1)
			return HAR([]byte(text), HAROptions{Target: target})
		},
		"vegeta": func() (*File, error) {
			return Vegeta([]byte("GET http://a.example/x\nDELETE http://b.example/y\n"), "", target)
		},
		"OpenAPI": func() (*File, error) {
			return OpenAPI([]byte(`{openapi: 3.0.0, servers: [url: 'https://a.example'], paths: {
				'@b.example': {get: {}}, /x: {delete: {servers: [url: 'https://b.example/v2']}}}}`), "a.yaml", target)
		},
		"Postman": func() (*File, error) {
			return Postman([]byte(`{"item": [{"request": "a.example/x"}, {"request": "https://b.example?a=1"},
				{"request": "{{url}}"}, {"request": "{{scheme}}://{{host}}:{{port}}//c.example"}]}`), target)
		},
	} {
		file, err := convert()
		require.NoError(t, err, name)
		for _, r := range requestsOf(t, file, 0) {
			require.Equal(t, target, r.URL.Scheme+"://"+r.URL.Host, name)
		}
		require.Contains(t, comments(file), "All requests go to the target, instead of", name)
	}
	_, err := Curl("curl a.example", "", "127.0.0.1:7000")
	require.ErrorContains(t, err, "starts with http://")
}

func TestAGetWithABodyStaysAGet(t *testing.T) {
	file, err := Vegeta([]byte("GET http://127.0.0.1/a\n@doc.go\n"), "", "")
	require.NoError(t, err)
	require.Equal(t, "GET", target(t, file).Method)
}

func TestRequestsBeyondTheLimitOfAJobAreCounted(t *testing.T) {
	paths, items := "", ""
	for i := range 300 {
		paths += fmt.Sprintf("/p%03d: {get: {}}, ", i)
		items += fmt.Sprintf(`,{"request": "h/p%03d"}`, i)
	}
	file, err := OpenAPI([]byte("{openapi: 3.0.0, paths: {"+paths+"}}"), "a.yaml", "")
	require.NoError(t, err)
	requireNote(t, file, "Left out: the last 236 requests, from GET /p064 on. A job has at most 64.")
	file, err = Postman([]byte(`{"item": [`+items[1:]+`]}`), "")
	require.NoError(t, err)
	requireNote(t, file, "Left out: the last 236 requests, from p064 on. A job has at most 64.")
}
