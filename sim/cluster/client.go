package cluster

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Client makes requests that have headers, keep cookies, and use values from earlier responses. The zero value is ready
// for use, also by concurrent requests. In the function that starts a service, call Reset, and then Send on the
// requests that prepare the test, such as a login.
type Client struct {
	mu     sync.Mutex // guards the other fields
	jar    http.CookieJar
	values map[string]string
}

// RequestOption is a header of a Client's request, or a value that its response provides.
type RequestOption struct {
	header, text      string // set by Header: the name and the value
	provided, pointer string // set by Provide: the name and the JSON pointer
}

// Header adds a header to a request.
func Header(name, value string) RequestOption { return RequestOption{header: name, text: value} }

// Provide keeps the string, number or boolean at a JSON pointer of the response, such as "/user/id", under a name. A
// response that lacks it provides nothing.
func Provide(name, pointer string) RequestOption {
	return RequestOption{provided: name, pointer: pointer}
}

// Reset forgets all cookies and values.
func (c *Client) Reset() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.jar, c.values = nil, nil
}

// HTTP is like the function HTTP. When the request is sent, each ${name} in its URL, body and headers is replaced by
// the value that was last provided under that name, escaped as a URL or a JSON body requires. Without such a value,
// Send returns an error.
func (c *Client) HTTP(method, url, body string, options ...RequestOption) Request {
	return Request{Name: requestName(method, url, body), Send: func() (string, error) {
		c.mu.Lock()
		if c.jar == nil {
			c.jar, _ = cookiejar.New(nil) // New never fails
			c.values = map[string]string{}
		}
		e, client := expander{values: c.values}, &http.Client{Timeout: time.Minute, Jar: c.jar}
		target, content, header := e.request(url, body, options)
		c.mu.Unlock()
		if e.missing != "" {
			return "", fmt.Errorf("no response has provided %s", e.missing)
		}
		response, err := sendHTTP(client, method, target, content, header)
		_, document, _ := strings.Cut(response, " ")
		c.mu.Lock()
		defer c.mu.Unlock()
		for _, o := range options {
			if value, ok := jsonValue(document, o.pointer); ok && o.provided != "" {
				e.values[o.provided] = value
			}
		}
		return response, err
	}}
}

// An expander replaces the references to provided values.
type expander struct {
	values  map[string]string
	missing string // missing is a reference that has no value.
}

func (e *expander) request(target, body string, options []RequestOption) (string, string, http.Header) {
	header := http.Header{}
	for _, o := range options {
		if o.header != "" {
			header.Add(o.header, e.expand(o.text, func(value string) string { return value }))
		}
	}
	path, query, hasQuery := strings.Cut(target, "?")
	target = e.expand(path, url.PathEscape)
	if hasQuery {
		target += "?" + e.expand(query, url.QueryEscape)
	}
	if strings.IndexAny(body, "{[") == 0 {
		return target, e.expand(body, escapeJSON), header
	}
	return target, e.expand(body, url.QueryEscape), header
}

var valueReference = regexp.MustCompile(`\$\{[^{}]+\}`)

func (e *expander) expand(text string, escape func(string) string) string {
	return valueReference.ReplaceAllStringFunc(text, func(reference string) string {
		value, ok := e.values[reference[2:len(reference)-1]]
		if !ok {
			e.missing = reference
		}
		return escape(value)
	})
}

func escapeJSON(text string) string {
	quoted, _ := json.Marshal(text) // Every string can be encoded.
	return string(quoted[1 : len(quoted)-1])
}

// jsonValue returns the string, number or boolean at a pointer of RFC 6901.
func jsonValue(document, pointer string) (text string, ok bool) {
	value := json.RawMessage(document)
	for _, step := range strings.Split(pointer, "/")[1:] {
		var fields map[string]json.RawMessage
		var elements []json.RawMessage
		i, err := strconv.Atoi(step)
		switch {
		case json.Unmarshal(value, &fields) == nil:
			value = fields[strings.NewReplacer("~1", "/", "~0", "~").Replace(step)]
		case err == nil && json.Unmarshal(value, &elements) == nil && 0 <= i && i < len(elements):
			value = elements[i]
		default:
			return "", false
		}
	}
	if !json.Valid(value) || strings.ContainsRune("{[n", rune(value[0])) {
		return "", false
	}
	if json.Unmarshal(value, &text) != nil {
		text = string(value)
	}
	return text, true
}
