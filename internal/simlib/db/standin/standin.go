// Package standin reads the calls that the service under test has sent to a stand-in, which is a fake of an external
// service. The calls can then be compared like the rows of a table. It understands HTTP/1 and SMTP, and mails that the
// stand-in has decrypted.
//
// Only calls with an effect count, so a GET is left out. Equal PUT or DELETE calls count once, and so do equal calls
// with the same idempotency key.
//
//simvet:outside it judges runs after they have ended
package standin

import (
	"bufio"
	"bytes"
	"cmp"
	"io"
	"net/http"
	"net/textproto"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/db/equivalence"
)

// TableSuffix is appended to the host name of a stand-in to form the name of its table of calls.
const TableSuffix = " (calls)"

// call is an HTTP request or a mail. key is its idempotency key, if it has one.
type call struct{ method, target, content, key string }

var smtpCommand = regexp.MustCompile(`(?i)^(EHLO|HELO|MAIL|RSET|NOOP|QUIT)\b`)

// Received is what a stand-in has received.
type Received struct {
	Streams [][]byte // the bytes of each connection
	// Decrypts says that the stand-in has decrypted the mails that arrived by TLS. Mailbox then has these mails, one on
	// each line; it is the content of the file MailboxFile.
	Decrypts bool
	Mailbox  []byte
}

// Table returns the calls, except calls whose path is ignored. complete is false if some calls could not be read.
func Table(r Received, isIgnored func(path string) bool) (table equivalence.Table, complete bool) {
	calls, complete := readMailbox(r.Mailbox)
	for _, stream := range r.Streams {
		if r.Decrypts {
			stream = withoutTLS(stream)
		}
		read := readHTTP
		if smtpCommand.Match(stream) {
			read = readSMTP
		}
		more, ok := read(bufio.NewReader(bytes.NewReader(stream)))
		calls, complete = append(calls, more...), complete && ok
	}
	table.Columns = []equivalence.Column{{Name: "call"}, {Name: "content"}}
	seen := map[call]bool{}
	for _, c := range calls {
		path, _, _ := strings.Cut(c.target, "?")
		if !seen[c] && !isIgnored(path) {
			values := []equivalence.Value{{Text: c.method + " " + c.target}, {Text: c.content}}
			table.Rows = append(table.Rows, equivalence.Row{Values: values})
		}
		seen[c] = c.key != "" || c.method == http.MethodPut || c.method == http.MethodDelete
	}
	return table, complete
}

// IsSafe reports whether a method of HTTP only reads.
func IsSafe(method string) bool {
	return slices.Contains([]string{http.MethodGet, http.MethodHead, http.MethodOptions}, method)
}

func readHTTP(stream *bufio.Reader) (calls []call, complete bool) {
	for {
		if _, err := stream.Peek(1); err != nil {
			return calls, true
		}
		r, err := http.ReadRequest(stream)
		if err != nil || r.ProtoMajor != 1 {
			return calls, false
		}
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return calls, false
		}
		if !IsSafe(r.Method) {
			key := cmp.Or(r.Header.Get("Idempotency-Key"), r.Header.Get("X-Idempotency-Key"))
			calls = append(calls, call{r.Method, r.URL.RequestURI(), string(body), key})
		}
	}
}

func readSMTP(stream *bufio.Reader) (calls []call, complete bool) {
	var recipients []string
	for lines := textproto.NewReader(stream); ; {
		line, err := lines.ReadLine()
		if err != nil {
			return calls, true
		}
		switch verb, rest, _ := strings.Cut(line, " "); strings.ToUpper(verb) {
		case "STARTTLS", "BDAT":
			return calls, false
		case "MAIL":
			recipients = nil
		case "RCPT":
			recipients = append(recipients, rest)
		case "DATA":
			text, err := lines.ReadDotBytes()
			if err != nil {
				return calls, false
			}
			calls = append(calls, NewMail(recipients, text).call())
		}
	}
}
