package dockerapi

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
)

// maxBytes limits the body of a request, and the files of a container.
const maxBytes = 64 << 20

// request is a request to the emulated Docker API, with the connection on which to respond.
type request struct {
	*http.Request
	body  []byte
	conn  stream
	input *bufio.Reader // input has what follows the body.
}

// statusError is an error for which Docker has its own status.
type statusError struct {
	status  int
	message string
}

func (e statusError) Error() string { return e.message }

func failure(status int, format string, args ...any) error {
	return statusError{status, fmt.Sprintf(format, args...)}
}

// read reads the request and its body. It returns io.EOF if the client has sent nothing.
func (r *request) read() (err error) {
	if _, err := r.input.Peek(1); err != nil {
		return err
	}
	if r.Request, err = http.ReadRequest(r.input); err == nil {
		r.body, err = io.ReadAll(io.LimitReader(r.Body, maxBytes+1))
	}
	switch {
	case err != nil:
		return failure(http.StatusBadRequest, "the request is malformed: %v", err)
	case len(r.body) > maxBytes:
		return refuse("a request of more than %d MiB", maxBytes>>20) // refuse names a feature that is not emulated
	}
	return nil
}

func (r *request) decode(value any) error {
	if err := json.Unmarshal(r.body, value); err != nil {
		return failure(http.StatusBadRequest, "invalid JSON: %v", err)
	}
	return nil
}

func (r *request) query(name string) string { return r.URL.Query().Get(name) }

func (r *request) flag(name string) bool {
	return !slices.Contains([]string{"", "0", "no", "false", "none"}, strings.ToLower(r.query(name)))
}

// filters returns the values of each filter of a list request. It refuses filters that are not in known.
func (r *request) filters(known ...string) (map[string][]string, error) {
	var lists map[string][]string
	if text := []byte(r.query("filters")); len(text) > 0 && json.Unmarshal(text, &lists) != nil {
		var sets map[string]map[string]bool // Clients send either form.
		if err := json.Unmarshal(text, &sets); err != nil {
			return nil, failure(http.StatusBadRequest, "invalid filter: %v", err)
		}
		for name, set := range sets {
			lists[name] = slices.Sorted(maps.Keys(set))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(lists)) {
		if !slices.Contains(known, name) {
			return nil, refuse("the filter %s of a list", name)
		}
	}
	return lists, nil
}

// hasLabels reports whether labels pass the filters NAME and NAME=VALUE.
func hasLabels(labels map[string]string, filters []string) bool {
	return !slices.ContainsFunc(filters, func(filter string) bool {
		name, wanted, hasValue := strings.Cut(filter, "=")
		value, has := labels[name]
		return !has || hasValue && value != wanted
	})
}

// matchesFilter reports whether a filter has no values, or has a value that matches.
func matchesFilter(values []string, matches func(string) bool) bool {
	return len(values) == 0 || slices.ContainsFunc(values, matches)
}

// sendHeader sends the status line and the headers of a response. Without a length, the body ends with the connection.
func (r *request) sendHeader(status int, headers string) {
	fmt.Fprintf(r.conn, "HTTP/1.1 %d %s\r\nApi-Version: %s\r\nOstype: linux\r\n%s\r\n",
		status, http.StatusText(status), apiVersion, headers)
}

// closeHeader is the header that ends the connection after a response.
const closeHeader = "Connection: close\r\n"

func (r *request) reply(status int, contentType string, body []byte) {
	r.sendHeader(status,
		fmt.Sprintf("%sContent-Type: %s\r\nContent-Length: %d\r\n", closeHeader, contentType, len(body)))
	if r.Request == nil || r.Method != http.MethodHead {
		_, _ = r.conn.Write(body) // never fails
	}
}

// replyEmpty sends a response without a body.
func (r *request) replyEmpty(status int) { r.sendHeader(status, closeHeader) }

func (r *request) replyJSON(status int, value any) {
	body, _ := json.Marshal(value) // only plain values
	r.reply(status, "application/json", append(body, '\n'))
}

// The descriptors of a multiplexed stream.
const (
	stdout byte = 1
	stderr byte = 2
)

// beginOutput sends the headers of a response whose body is the output of a program. It returns the writers for the
// program's standard output and standard error.
func (r *request) beginOutput(tty bool) (out, errs io.Writer) {
	status, headers, format := http.StatusOK, closeHeader, "multiplexed"
	if r.Header.Get("Upgrade") != "" {
		status, headers = http.StatusSwitchingProtocols, "Connection: Upgrade\r\nUpgrade: tcp\r\n"
	}
	out, errs = multiplexer{r.conn, stdout}, multiplexer{r.conn, stderr}
	if tty {
		out, errs, format = terminal{r.conn}, terminal{r.conn}, "raw"
	}
	r.sendHeader(status, headers+"Content-Type: application/vnd.docker."+format+"-stream\r\n")
	return out, errs
}

// multiplexer writes each line as a frame of its descriptor.
type multiplexer struct {
	to         io.Writer
	descriptor byte
}

func (m multiplexer) Write(data []byte) (int, error) {
	var frames []byte
	for line := range strings.Lines(string(data)) {
		frames = binary.BigEndian.AppendUint32(append(frames, m.descriptor, 0, 0, 0), uint32(len(line)))
		frames = append(frames, line...)
	}
	_, err := m.to.Write(frames)
	return len(data), err
}

// terminal ends lines as a TTY does.
type terminal struct{ to io.Writer }

func (t terminal) Write(data []byte) (int, error) {
	_, err := io.WriteString(t.to, strings.ReplaceAll(string(data), "\n", "\r\n"))
	return len(data), err
}
