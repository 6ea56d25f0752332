package growth

import (
	"fmt"
	"net/http"
	"net/http/httptest"
)

// convertRows measures windtunnel init. The inputs name a port of this machine, to which init sends nothing.
func convertRows() []row {
	const (
		openAPI = "openapi: 3.0.3\nservers: [{url: 'http://127.0.0.1:1'}]\npaths:\n"
		body    = "{post: {requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/A'}}}}}}"
		entry   = `{"startedDateTime": "2026-01-01T00:00:00Z",
			"request": {"method": "GET", "url": "http://127.0.0.1:1/a%[1]d?token=t%[2]d", "headers": []},
			"response": {"status": 200, "content": {"mimeType": "application/json", "text": "{\"next\": \"n%[2]d\"}"}}}`
	)
	last := fmt.Sprintf(entry, 0, 0)
	return []row{
		{"init/openapi-operations", 500, convert("--openapi", openAPI, "  /a%[1]d: "+body+"\n",
			"components: {schemas: {A: {properties: {id: {type: integer}}}}}")},
		{"init/openapi-fields", 150, func(s *sample) {
			var paths, required string
			for i := range 30 {
				paths += fmt.Sprintf("  /a%d: %s\n", i, body)
			}
			for i := range s.n {
				required += fmt.Sprintf("f%d, ", i)
			}
			schema := "components:\n schemas:\n  A:\n   required: [" + required + "]\n   properties:\n"
			convert("--openapi", openAPI+paths+schema, "    f%[1]d: {type: integer}\n", "")(s)
		}},
		{"init/har-requests", 500, convert("--har", `{"log": {"entries": [`, entry+",", last+"]}}")},
		{"init/har-values", 2000, convert("--har", `{"log": {"entries": [{"startedDateTime": "2026-01-01T00:00:00Z",
			"request": {"method": "GET", "url": "http://127.0.0.1:1/"},
			"response": {"status": 200, "content": {"mimeType": "application/json", "text": "[`,
			`{\"id\": \"item-%d-%x\"},`, `{}]"}}},`+last+"]}}")},
		{"init/postman-requests", 1000, convert("--postman", `{"item": [`,
			`{"name": "r%[1]d", "request": "http://127.0.0.1:1/a%[1]d"},`, `{"request": "http://127.0.0.1:1/"}]}`)},
		{"init/vegeta-targets", 5000, convert("--vegeta", "", "GET http://127.0.0.1:1/items/%[1]d\n", "")},
		{"init/recorded-requests", 100, record},
		{"init/curl-fields", 500, func(s *sample) {
			args := []string{"init", "job.yaml", "curl", "http://127.0.0.1:1/"}
			for i := range s.n {
				args = append(args, "-d", fmt.Sprintf("f%d=1", i))
			}
			s.windtunnel(args...).measure(0)
		}},
	}
}

// convert measures the conversion of a file with n items.
func convert(flag, head, item, tail string) func(*sample) {
	return func(s *sample) {
		s.write("source", head, s.n, item, tail)
		s.windtunnel("init", "job.yaml", flag, "source").measure(0)
	}
}

// record measures the recording of n requests, each of which gets a new token.
func record(s *sample) {
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"token": "token-%x"}`, r.URL.Path)
	}))
	defer service.Close()
	proxy := s.windtunnel("init", "job.yaml", "--record", service.URL)
	address := proxy.address()
	for i := range s.n {
		s.get(fmt.Sprintf("http://%s/a%d", address, i))
	}
	proxy.stop().measure(0)
}
