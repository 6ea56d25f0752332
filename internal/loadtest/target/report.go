package target

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/outfile"
)

// Report counts the requests that the built-in target server has received and responded to. It is written to a file as
// JSON.
type Report struct {
	Addr     string            `json:"addr"`
	Received uint64            `json:"received"`
	Answered uint64            `json:"answered"`
	OK       uint64            `json:"ok"`
	Failed   uint64            `json:"failed"`
	ByStatus map[string]uint64 `json:"by_status"` // counts responses
	ByPath   map[string]uint64 `json:"by_path"`   // counts received requests
	First    time.Time         `json:"first,omitzero"`
	Last     time.Time         `json:"last,omitzero"` // when the first and the last request were received
	Complete bool              `json:"complete"`      // written at the end, with nothing in flight
}

const (
	maxPaths  = 1000 // further paths, and those over maxPath bytes, are counted under otherPath
	maxPath   = 512
	otherPath = "(other)"
	million   = 1_000_000
)

// recorder counts the requests and responses of the handlers.
type recorder struct {
	addr string
	fail uint64 // failures per million requests

	mu       sync.Mutex
	received uint64
	byStatus map[int]uint64
	byPath   map[string]uint64
	first    time.Time
	last     time.Time
}

func newRecorder(addr string, fail float64) *recorder {
	return &recorder{
		addr: addr, fail: uint64(math.Round(fail * million)),
		byStatus: map[int]uint64{}, byPath: map[string]uint64{},
	}
}

// receive counts a request and returns the status of its response: 500 whenever the integer part of received * fail
// increases, so that failures are spread evenly.
func (r *recorder) receive(path string) (status int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.last = time.Now()
	if r.received == 0 {
		r.first = r.last
	}
	failures := r.received * r.fail / million
	r.received++
	if _, known := r.byPath[path]; !known && (len(r.byPath) >= maxPaths || len(path) > maxPath) {
		path = otherPath
	}
	r.byPath[path]++
	if r.received*r.fail/million > failures {
		return http.StatusInternalServerError
	}
	return http.StatusOK
}

func (r *recorder) countResponse(status int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.byStatus[status]++
}

func (r *recorder) report(complete bool) Report {
	r.mu.Lock()
	defer r.mu.Unlock()
	report := Report{
		Addr: r.addr, Received: r.received,
		ByStatus: map[string]uint64{}, ByPath: maps.Clone(r.byPath),
		First: r.first, Last: r.last, Complete: complete,
	}
	for status, n := range r.byStatus {
		report.ByStatus[strconv.Itoa(status)] = n
		report.Answered += n
		if status < http.StatusBadRequest {
			report.OK += n
		}
	}
	report.Failed = report.Answered - report.OK
	return report
}

// JSON returns the content of the report file.
func (r Report) JSON() ([]byte, error) {
	text, err := json.MarshalIndent(r, "", "  ")
	return append(text, '\n'), err
}

// ErrReport matches errors about a report that could not be written.
var ErrReport = errors.New("the target's report could not be written")

// write replaces the report in file, unless file is empty.
func write(file string, r Report) error {
	if file == "" {
		return nil
	}
	text, err := r.JSON()
	if err == nil {
		err = outfile.Write(file, text)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrReport, err)
	}
	return nil
}
