package convert

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core/load"
)

// HAROptions select what of a recording is taken over.
type HAROptions struct {
	Host     string // the only one whose requests are taken over; "": that of the first request
	Target   string // where all requests go; "": where they were recorded
	NoStatic bool   // leave out images, scripts, style sheets, fonts and media
	Pauses   bool   // keep the time between a response and the next request
}

// recording is the part of a HAR file that is needed.
type recording struct {
	Log struct{ Entries []entry }
}

type entry struct {
	Started      instant `json:"startedDateTime"`
	Time         float64 // in milliseconds
	ResourceType string  `json:"_resourceType"`
	Request      struct {
		Method, URL string
		Headers     []struct{ Name, Value string }
		PostData    struct {
			MimeType, Text, Encoding string
			Params                   []struct{ Name, Value, FileName, ContentType string }
		}
	}
	Response struct {
		Status  int
		Headers []struct{ Name, Value string }
		Content struct{ MimeType, Text, Encoding string }
	}
}

// instant is a time as programs write it into HAR files.
type instant struct{ time.Time }

// UnmarshalJSON implements json.Unmarshaler.
func (i *instant) UnmarshalJSON(data []byte) error {
	var text string
	if err := json.Unmarshal(data, &text); err != nil {
		return fmt.Errorf("startedDateTime %s: must be text", data)
	}
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05"} {
		if at, err := time.Parse(layout, text); err == nil {
			i.Time = at
			return nil
		}
	}
	return fmt.Errorf("startedDateTime %q: must be like 2026-05-01T10:00:00.000Z", text)
}

// HAR converts what a browser has recorded: the requests become steps of one user.
func HAR(data []byte, options HAROptions) (*File, error) {
	text, err := decode(data)
	if err != nil {
		return nil, err
	}
	var all recording
	if err := json.Unmarshal(text, &all); err != nil {
		return nil, fmt.Errorf("not a HAR file: %w", err)
	}
	var sockets []string
	entries := slices.DeleteFunc(all.Log.Entries, func(e entry) bool {
		if e.isWebSocket() && !slices.Contains(sockets, e.Request.URL) {
			sockets = append(sockets, e.Request.URL)
		}
		isHTTP := strings.HasPrefix(e.Request.URL, "http://") || strings.HasPrefix(e.Request.URL, "https://")
		return !isHTTP || e.isWebSocket()
	})
	if len(entries) == 0 {
		return nil, fmt.Errorf("the HAR file has no request")
	}
	slices.SortStableFunc(entries, func(a, b entry) int { return a.Started.Compare(b.Started.Time) })
	chosen, others := choose(entries, options.Host)
	if len(chosen) == 0 {
		return nil, fmt.Errorf("no request to %s: the file has %s", options.Host, strings.Join(others, ", "))
	}
	j := &job{rate: "1/s", notes: []string{"Made of a HAR file."}}
	if len(sockets) > 0 {
		j.notes = append(j.notes, "Left out: WebSocket connections to "+strings.Join(sockets, ", ")+".")
	}
	if len(others) > 0 {
		j.notes = append(j.notes, "Left out: "+strings.Join(others, ", ")+". --host chooses another host.")
	}
	if options.NoStatic {
		before := len(chosen)
		chosen = slices.DeleteFunc(chosen, entry.isStatic)
		if len(chosen) == 0 {
			return nil, fmt.Errorf("all %d requests are for static files", before)
		}
		j.notes = append(j.notes, fmt.Sprintf("Left out: %d requests for static files.", before-len(chosen)))
	}
	if more := len(chosen) - load.MaxSteps; more > 0 {
		note := fmt.Sprintf("Left out: the last %d requests. A user has at most %d steps", more, load.MaxSteps)
		if !options.NoStatic {
			note += "; --no-static leaves out static files"
		}
		j.notes, chosen = append(j.notes, note+"."), chosen[:load.MaxSteps]
	}
	known, earlier := names{}, newResponses()
	for i := range chosen {
		r, err := chosen[i].request(known, earlier)
		earlier.read(i, &chosen[i])
		if err != nil {
			return nil, err
		}
		if j.target == "" {
			j.target, j.name = r.origin, nameOf(r.origin)
		}
		if options.Pauses && i+1 < len(chosen) {
			responded := chosen[i].Started.Add(time.Duration(chosen[i].Time * float64(time.Millisecond)))
			pause := chosen[i+1].Started.Sub(responded).Round(100 * time.Millisecond)
			r.pause = min(max(pause, 0), load.MaxPause)
		}
		j.requests = append(j.requests, r)
	}
	j.notes = append(j.notes, earlier.provide(j.requests))
	j.share()
	return j.file(options.Target)
}

// choose returns the requests to one host, and the others' hosts with their numbers of requests.
func choose(entries []entry, host string) (chosen []entry, others []string) {
	hostOf := func(e *entry) string {
		u, err := url.Parse(e.Request.URL)
		if err != nil {
			return ""
		}
		return u.Host
	}
	if host == "" {
		host = hostOf(&entries[0])
	}
	counts := map[string]int{}
	var hosts []string
	for i := range entries {
		if at := hostOf(&entries[i]); strings.EqualFold(at, host) {
			chosen = append(chosen, entries[i])
		} else {
			if counts[at] == 0 {
				hosts = append(hosts, at)
			}
			counts[at]++
		}
	}
	for _, other := range hosts {
		others = append(others, fmt.Sprintf("%d to %s", counts[other], other))
	}
	return chosen, others
}

// isWebSocket reports whether a connection was made for messages instead of a request.
func (e entry) isWebSocket() bool {
	return e.ResourceType == "websocket" || e.Response.Status == http.StatusSwitchingProtocols ||
		strings.HasPrefix(e.Request.URL, "ws://") || strings.HasPrefix(e.Request.URL, "wss://")
}

// isStatic reports whether a request is for a file that pages refer to.
func (e entry) isStatic() bool {
	if slices.Contains([]string{"image", "stylesheet", "script", "font", "media", "manifest"}, e.ResourceType) {
		return true
	}
	kind := strings.ToLower(e.Response.Content.MimeType)
	for _, prefix := range []string{"image/", "font/", "audio/", "video/", "text/css", "text/javascript",
		"application/javascript", "application/x-javascript", "application/font"} {
		if strings.HasPrefix(kind, prefix) {
			return true
		}
	}
	u, err := url.Parse(e.Request.URL)
	return err == nil && slices.Contains([]string{".css", ".js", ".mjs", ".png", ".jpg", ".jpeg", ".gif", ".svg",
		".webp", ".avif", ".ico", ".woff", ".woff2", ".ttf", ".map", ".mp4"}, strings.ToLower(path.Ext(u.Path)))
}

// request returns the request, with placeholders for what earlier responses have given.
func (e *entry) request(known names, earlier *responses) (r request, err error) {
	origin, address, err := split(e.Request.URL)
	if err != nil {
		return r, err
	}
	r = request{name: known.of(address), origin: origin, url: earlier.fill(address)}
	r.method = cmp.Or(strings.ToUpper(e.Request.Method), "GET")
	for _, h := range e.Request.Headers {
		switch {
		case strings.EqualFold(h.Name, "Host"):
		case strings.EqualFold(h.Name, "Cookie"): // responses set them again
			r.addHeader(h.Name, literal(h.Value))
		default:
			r.addHeader(h.Name, earlier.fill(h.Value))
		}
	}
	sent := &e.Request.PostData
	body := sent.Text
	if sent.Encoding == "base64" {
		if plain, err := base64.StdEncoding.DecodeString(body); err == nil {
			body = string(plain)
		}
	}
	if body != "" {
		r.setBody(body, earlier.fill)
	} else if len(sent.Params) > 0 {
		e.addForm(&r, earlier)
	}
	return r, nil
}

// addForm adds a form that was recorded by its fields. One with files is multipart, whatever the type says.
func (e *entry) addForm(r *request, earlier *responses) {
	sent := &e.Request.PostData
	isMultipart := strings.HasPrefix(strings.ToLower(sent.MimeType), "multipart/")
	var parts []part
	var fields []string
	for _, p := range sent.Params {
		if p.FileName != "" {
			r.note("not taken over: the file %s, which the recording does not have. Save it here, and write %s: "+
				"{file: %[1]s}", p.FileName, p.Name)
			isMultipart = true
			continue
		}
		value := quote(earlier.fill(p.Value))
		if p.ContentType != "" {
			value = "{text: " + value + ", type: " + quote(p.ContentType) + "}"
		}
		parts = append(parts, part{p.Name, value})
		fields = append(fields, url.QueryEscape(p.Name)+"="+url.QueryEscape(p.Value))
	}
	if isMultipart && len(parts) > 0 {
		r.setParts(parts)
	} else if len(fields) > 0 {
		r.setBody(strings.Join(fields, "&"), earlier.fill)
	}
}

// share moves headers that all requests have to the workflow. A user's cookies replace those of the recording there.
func (j *job) share() {
	if len(j.requests) < 2 {
		return
	}
	var rest []load.Header
	for _, h := range j.requests[0].headers {
		everywhere := !slices.ContainsFunc(j.requests, func(r request) bool { return !slices.Contains(r.headers, h) })
		if everywhere || strings.EqualFold(h.Name, "Cookie") {
			j.common = append(j.common, h)
		} else {
			rest = append(rest, h)
		}
	}
	j.requests[0].headers = rest
	for i := range j.requests[1:] {
		r := &j.requests[i+1]
		r.headers = slices.DeleteFunc(r.headers, func(h load.Header) bool {
			return slices.Contains(j.common, h) || strings.EqualFold(h.Name, "Cookie") // set by earlier responses
		})
	}
}
