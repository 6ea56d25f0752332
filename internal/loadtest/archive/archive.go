// Package archive keeps the results of jobs in a folder, a file results.json each, for as long as an operator wants.
//
//	a, err := archive.Open(folder, archive.Limits{Age: 90 * 24 * time.Hour, Bytes: 1 << 30})
//	err = a.Add(document)      stores a result, and removes what is over the limits
//	a.List(), a.Read(job)      for a gate, which serves them to clients: it implements gate.Results
//
// The files are the only state. Whoever wants to keep one for longer copies it.
//
//simvet:outside it reads and writes files
package archive

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

// Limits are how much is kept; 0: any amount.
type Limits struct {
	Age   time.Duration // since the start of the job
	Bytes int64
}

// Archive is a folder with results. Any goroutine may use it.
type Archive struct {
	folder string
	limits Limits

	mu   sync.Mutex
	kept []entry // the newest first
}

type entry struct {
	protocol.KeptResult
	bytes int64
}

// Open opens a folder, and makes it if there is none. Files that are no results are left alone.
func Open(folder string, limits Limits) (*Archive, error) {
	if err := os.MkdirAll(folder, 0o750); err != nil {
		return nil, err
	}
	files, err := os.ReadDir(folder)
	if err != nil {
		return nil, err
	}
	a := &Archive{folder: folder, limits: limits}
	for _, file := range files {
		job, isResult := strings.CutSuffix(file.Name(), ".json")
		info, err := file.Info()
		if !isResult || !isJob(job) || err != nil {
			continue
		}
		if d, err := results.ReadHead(a.path(job)); err == nil && d.Job == job {
			a.kept = append(a.kept, entry{summaryOf(d), info.Size()})
		}
	}
	a.sort()
	return a, a.expire(time.Now())
}

var jobID = regexp.MustCompile(`^[a-z0-9]{1,64}$`)

// isJob reports whether a text can be the id of a job. Others could name a file elsewhere.
func isJob(text string) bool { return jobID.MatchString(text) }

func (a *Archive) path(job string) string { return filepath.Join(a.folder, job+".json") }

func (a *Archive) sort() {
	slices.SortStableFunc(a.kept, func(x, y entry) int { return cmp.Compare(y.Started, x.Started) })
}

// summaryOf returns the main figures of a result.
func summaryOf(d *results.Document) protocol.KeptResult {
	kept := protocol.KeptResult{
		Job: d.Job, Name: d.Name, Owner: d.Owner, State: d.State, Code: uint32(max(d.ExitCode, 0)),
		Elapsed: milliseconds(&d.ElapsedMS), Requests: d.Requests, Errors: d.Failed + d.Unknown,
		P50: milliseconds(d.Latency.P50), P99: milliseconds(d.Latency.P99),
	}
	if d.Started != nil {
		kept.Started = d.Started.UnixNano()
	}
	return kept
}

func milliseconds(ms *float64) time.Duration {
	if ms == nil {
		return 0
	}
	return time.Duration(*ms * float64(time.Millisecond))
}

// Has reports whether there is a result of a job.
func (a *Archive) Has(job string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.find(job) >= 0
}

func (a *Archive) find(job string) int {
	return slices.IndexFunc(a.kept, func(e entry) bool { return e.Job == job })
}

// Add stores a result, in place of an earlier one of its job, and removes those that are over the limits.
func (a *Archive) Add(d *results.Document) error {
	if !isJob(d.Job) {
		return fmt.Errorf("%q is no id of a job", d.Job)
	}
	text, err := results.Encode(d)
	if err != nil {
		return err
	}
	if err := a.write(d.Job, text); err != nil {
		return err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if i := a.find(d.Job); i >= 0 {
		a.kept = slices.Delete(a.kept, i, i+1)
	}
	a.kept = append(a.kept, entry{summaryOf(d), int64(len(text))})
	a.sort()
	return a.expire(time.Now())
}

// write replaces a file in one step: a crash leaves the earlier one, or none.
func (a *Archive) write(job string, text []byte) error {
	file, err := os.CreateTemp(a.folder, job+".part-*")
	if err != nil {
		return err
	}
	_, err = file.Write(text)
	if err = errors.Join(err, file.Sync(), file.Close()); err == nil {
		err = os.Rename(file.Name(), a.path(job))
	}
	if err != nil {
		_ = os.Remove(file.Name())
	}
	return err
}

// expire removes the oldest results until the rest is within the limits. The newest one stays.
func (a *Archive) expire(now time.Time) error {
	size, keep := int64(0), len(a.kept)
	for i, e := range a.kept {
		size += e.bytes
		old := a.limits.Age > 0 && now.Sub(time.Unix(0, e.Started)) > a.limits.Age
		if i > 0 && (old || a.limits.Bytes > 0 && size > a.limits.Bytes) {
			keep = i
			break
		}
	}
	var errs []error
	for _, e := range a.kept[keep:] {
		if err := os.Remove(a.path(e.Job)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			errs = append(errs, err)
		}
	}
	a.kept = a.kept[:keep]
	return errors.Join(errs...)
}

// List implements gate.Results.
func (a *Archive) List() []protocol.KeptResult {
	a.mu.Lock()
	defer a.mu.Unlock()
	list := make([]protocol.KeptResult, len(a.kept))
	for i, e := range a.kept {
		list[i] = e.KeptResult
	}
	return list
}

// Read implements gate.Results.
func (a *Archive) Read(job string) (file []byte, owner string, ok bool) {
	a.mu.Lock()
	i := a.find(job)
	if i >= 0 {
		owner = a.kept[i].Owner
	}
	a.mu.Unlock()
	if i < 0 {
		return nil, "", false
	}
	file, err := os.ReadFile(a.path(job))
	return file, owner, err == nil
}
