package cluster

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	neturl "net/url"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/windtunnel/windtunnel/internal/simlib/db/equivalence"
)

// Request is a request to a service, for SerialEquivalence and RetrySafety.
type Request struct {
	Name string // for reports
	// Send sends the request and returns the response. After an error, the request may or may not have taken effect.
	Send func() (response string, err error)
}

// HTTP returns a request whose response is the status code and the body. The codes 409, 429 and 500 or more are errors.
// With 409 or 429 the service declines the request, which must then have no effect. A body that begins with { or [ is
// sent as JSON, any other as a form. For headers, cookies and values of earlier responses, use a Client.
func HTTP(method, url, body string) Request {
	return Request{Name: requestName(method, url, body), Send: func() (string, error) {
		return sendHTTP(&http.Client{Timeout: time.Minute}, method, url, body, nil)
	}}
}

func requestName(method, url, body string) string {
	return strings.TrimSpace(method + " " + url + " " + body)
}

func sendHTTP(client *http.Client, method, url, body string, header http.Header) (string, error) {
	request, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	request.Close = true
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if strings.IndexAny(body, "{[") == 0 {
		request.Header.Set("Content-Type", "application/json")
	}
	maps.Copy(request.Header, header)
	if host := header["Host"]; host != nil {
		request.Host = host[0]
	}
	response, err := client.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	if err != nil {
		return "", &neturl.Error{Op: method, URL: url, Err: err}
	}
	code := response.StatusCode
	text := strings.TrimSpace(fmt.Sprintf("%d %s", code, content))
	if code == http.StatusConflict || code == http.StatusTooManyRequests || code >= 500 {
		return "", statusError{fmt.Errorf("status %s", text), code}
	}
	return text, nil
}

// statusError is a response whose status makes it an error.
type statusError struct {
	error
	code int
}

// rejected matches the responses with which a service says that a request is wrong.
var rejected = regexp.MustCompile(`^4\d\d( |$)`)

// isUnanswered reports whether an HTTP server has accepted a request, and then closed the connection or kept silent.
// That is how a handler's panic or deadlock shows.
func isUnanswered(err error) bool {
	var failed *neturl.Error
	var network *net.OpError
	if !errors.As(err, &failed) || errors.As(err, &network) && network.Op == "dial" {
		return false
	}
	return failed.Timeout() || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) ||
		errors.Is(err, syscall.ECONNRESET)
}

// responseOf classifies what Send has returned.
func responseOf(text string, err error) equivalence.Response {
	var status statusError
	switch {
	case err == nil && rejected.MatchString(text):
		code, _ := strconv.Atoi(text[:3]) // Request.Send returns only text, and the pattern has matched digits.
		return equivalence.Response{Outcome: equivalence.Rejected, Text: text, Status: code}
	case err == nil:
		return equivalence.Response{Outcome: equivalence.Responded, Text: text}
	case isUnanswered(err):
		return equivalence.Response{Outcome: equivalence.Errored, Text: "no response: " + err.Error()}
	case !errors.As(err, &status):
		return equivalence.Response{Outcome: equivalence.Unknown, Text: err.Error()}
	case status.code < http.StatusInternalServerError:
		return equivalence.Response{Outcome: equivalence.Declined, Text: err.Error(), Status: status.code}
	}
	return equivalence.Response{Outcome: equivalence.Errored, Text: err.Error(), Status: status.code}
}
