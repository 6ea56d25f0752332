package results

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Failure is a failed request with its response. A result keeps the first few for each workflow, step and cause.
type Failure struct {
	Workflow string    `json:"workflow"`
	Step     string    `json:"step,omitempty"`
	Outcome  string    `json:"outcome" jsonschema:"failed or unknown"`
	Cause    string    `json:"cause" jsonschema:"as in causes"`
	Error    string    `json:"error,omitempty" jsonschema:"the text of the error, if there was one"`
	At       time.Time `json:"at" jsonschema:"when the request ended, by its worker's clock"`
	TookMS   float64   `json:"took_ms" jsonschema:"from its send"`
	Row      uint64    `json:"row,omitempty" jsonschema:"the request's row of the data file, from 1"`
	Written  []string  `json:"written,omitempty" jsonschema:"the request's first line and headers in the job file"`
	Exchange
}

// RowSuffix returns a phrase such as ", row 17", or "" without a data file.
func (f *Failure) RowSuffix() string {
	if f.Row == 0 {
		return ""
	}
	return fmt.Sprint(", row ", f.Row)
}

// WithBody returns the failure with the body that LeaveOutBody has removed. A result that was read from a file no
// longer has that body.
func (f *Failure) WithBody() *Failure {
	if f.Answer == nil || f.Answer.whole == nil {
		return f
	}
	with := *f
	with.Answer = &Answer{Status: f.Answer.Status, Content: *f.Answer.whole}
	return &with
}

// Title names what the failure is an example of.
func (f *Failure) Title() string {
	return strings.TrimSpace(f.Workflow+" "+f.Step) + ": " + f.Cause
}

// FirstFailures returns the first failure of each workflow, step and cause.
func (d *Document) FirstFailures() (first []Failure) {
	for _, f := range d.Failures {
		if !slices.ContainsFunc(first, func(o Failure) bool { return o.Title() == f.Title() }) {
			first = append(first, f)
		}
	}
	return first
}

// Exchange is a request and its response, as text. Values from outside of the job file are replaced by their
// placeholders, and other secrets, cookies and the like by ***.
type Exchange struct {
	Request Request `json:"request"`
	Answer  *Answer `json:"answer,omitempty" jsonschema:"missing if there was none"`
}

// Request is a request as it was sent.
type Request struct {
	Method string `json:"method"`
	URL    string `json:"url"`
	Content
}

// Answer is a server's response.
type Answer struct {
	Status uint16 `json:"status"`
	Content
	LeftOut bool `json:"body_left_out,omitempty" jsonschema:"body has only the part on which a check has failed"`

	whole *Content // the content before LeaveOutBody; it is never stored
}

// LeaveOutBody replaces the body by the part on which a check has failed, which may be empty. The body of a successful
// response is a service's data, and may have secrets under any name.
func (a *Answer) LeaveOutBody(checked string) {
	if a.Body != "" {
		a.whole, a.LeftOut, a.Content = new(a.Content), true, Content{Headers: a.Headers, Body: checked}
	}
}

// Content is the header and the body of a request or a response.
type Content struct {
	Headers []string `json:"headers,omitempty" jsonschema:"such as: Accept: text/html"`
	Body    string   `json:"body,omitempty" jsonschema:"without compression"`
	Cut     bool     `json:"body_cut,omitempty" jsonschema:"the body was longer, or not all of it arrived"`
}

// String formats the request like an HTTP message.
func (r *Request) String() string { return r.Method + " " + r.URL + "\n" + r.text() }

// String formats the response like an HTTP message.
func (a *Answer) String() string {
	text := a.StatusLine() + "\n" + a.text()
	switch {
	case !a.LeftOut:
		return text
	case a.Body == "":
		return text + "\n(the body is left out, because the status is under 400)\n"
	}
	return text + "(the rest of the body is left out, because the status is under 400)\n"
}

// StatusLine returns the status with its standard text, such as "404 Not Found".
func (a *Answer) StatusLine() string {
	return strings.TrimSpace(fmt.Sprint(a.Status, " ", statusTexts[int(a.Status)]))
}

func (c *Content) text() string {
	var b strings.Builder
	for _, h := range c.Headers {
		b.WriteString(h + "\n")
	}
	if c.Body != "" || c.Cut {
		b.WriteString("\n" + strings.TrimRight(strings.ReplaceAll(c.Body, "\r\n", "\n"), "\n") + "\n")
	}
	if c.Cut {
		b.WriteString("… (cut here)\n")
	}
	return b.String()
}

// Text formats the exchange for a terminal. As with curl, each line that was sent or received begins with a marker, so
// that a server's text cannot be mistaken for windtunnel's output.
func (e *Exchange) Text() string {
	text := marked("  > ", e.Request.String())
	if e.Answer != nil {
		text += marked("  < ", e.Answer.String())
	}
	return text
}

// marked returns the text with mark at the beginning of each line.
func marked(mark, text string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		b.WriteString(strings.TrimRight(mark+line, " \n") + "\n")
	}
	return b.String()
}
