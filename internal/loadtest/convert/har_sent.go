package convert

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// This file finds where a HAR file differs from what the browser has sent, or from what a new user would send.

func headerOf(headers []recordedHeader, name string) string {
	for _, h := range headers {
		if strings.EqualFold(h.Name, name) {
			return h.Value
		}
	}
	return ""
}

// removeHeaders removes headers of the request, and reports whether it had one of them.
func (e *entry) removeHeaders(names ...string) bool {
	before := len(e.Request.Headers)
	e.Request.Headers = slices.DeleteFunc(e.Request.Headers, func(h recordedHeader) bool {
		return slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, h.Name) })
	})
	return len(e.Request.Headers) < before
}

// failure returns the browser's reason for a request without a response, or "".
func (e *entry) failure() string {
	for _, reason := range []any{e.Error, e.Response.Error, e.Response.FailureText} {
		if text, _ := reason.(string); text != "" {
			return text
		}
	}
	return ""
}

// isFromBrowser reports whether the browser has responded itself: from its cache, by a service worker, or with a
// redirect to https.
func (e *entry) isFromBrowser() bool {
	isCached := e.FromCache != nil && e.FromCache != false && e.FromCache != "" ||
		strings.HasSuffix(e.FetchType, " Cache")
	return isCached && e.Response.Status != http.StatusNotModified || e.Response.ViaServiceWorker ||
		headerOf(e.Response.Headers, "Non-Authoritative-Reason") != ""
}

func (e *entry) isBlocked() bool {
	return e.Response.Status <= 0 && strings.Contains(strings.ToLower(e.failure()), "blocked")
}

// asSent returns the requests that have left the browser, as a user with an empty cache sends them.
func (j *job) asSent(entries []entry) (sent []entry) {
	own, blocked, conditional := 0, 0, 0
	hasResponses := slices.ContainsFunc(entries, func(e entry) bool { return e.Response.Status > 0 })
	for _, e := range entries {
		switch {
		case e.isFromBrowser():
			own++
			continue
		case e.isBlocked():
			blocked++
			continue
		case e.Response.Status <= 0 && hasResponses:
			e.notes = append(e.notes, "the recording has no response to this request: remove it if it was never sent")
		}
		isRead := slices.Contains([]string{"", http.MethodGet, http.MethodHead}, strings.ToUpper(e.Request.Method))
		if isRead && e.removeHeaders("If-None-Match", "If-Modified-Since") {
			conditional++
		}
		e.reconcileBody()
		sent = append(sent, e)
	}
	note := func(count int, format string) {
		if count > 0 {
			j.notes = append(j.notes, fmt.Sprintf(format, count))
		}
	}
	note(own, "Left out: %d requests that the browser took from its cache, or responded to itself. For the load of "+
		"a first visit, record with the cache disabled.")
	note(blocked, "Left out: %d requests that the browser blocked.")
	note(conditional, "Left out: If-None-Match and If-Modified-Since of %d requests. With these values of the "+
		"browser's cache, every user would get the status 304.")
	return sent
}

// reconcileBody makes the headers of a request agree with its recorded body, and notes in e.missing what the recording
// lacks.
func (e *entry) reconcileBody() {
	request, body := &e.Request, e.body()
	length, _ := strconv.Atoi(headerOf(request.Headers, "Content-Length"))
	length = max(length, int(request.BodySize))
	compression := headerOf(request.Headers, "Content-Encoding")
	isCompressed := compression != "" && !strings.EqualFold(compression, "identity")
	const advice = ". Save it as a file, and write body_file: FILE"
	switch {
	case body == "" && len(request.PostData.Params) > 0:
	case body == "":
		if length > 0 || headerOf(request.Headers, "Transfer-Encoding") != "" {
			e.missing = "the body, which the recording does not have" + advice
		}
		return
	case isCompressed && (strings.HasPrefix(body, "\x1f") || strings.ContainsRune(body, utf8.RuneError)):
		if utf8.ValidString(body) { // request.setBody adds the note for a body that is not UTF-8.
			request.PostData.Text, e.missing = "", "the compressed body, which was recorded as a text"+advice
		}
	case isCompressed:
		e.removeHeaders("Content-Encoding")
		e.missing = "Content-Encoding: " + compression + ". The recording has the body without it"
	case len(body) < length:
		e.missing = fmt.Sprintf("%d of the %d bytes of the body, which the recording does not have%s",
			length-len(body), length, advice)
	}
	kind := request.PostData.MimeType
	if kind != "" && headerOf(request.Headers, "Content-Type") == "" {
		request.Headers = append(request.Headers, recordedHeader{"Content-Type", kind})
	}
}
