// Package archive keeps the results of jobs in a folder for as long as an operator wants. Each job has one file, in the
// format of results.json.
//
//	a, err := archive.Open(folder, archive.Limits{Age: 90 * 24 * time.Hour, Bytes: 1 << 30}, log)
//	err = a.Add(document)      stores a result
//	a.Expire(time.Now())       removes what is over the limits; its owner calls it regularly
//	a.List(), a.Read(job)      for a gate, which serves them to clients: it implements gate.Results
//
// The files are the only state, besides the saved time in clockFile. To keep a result for longer, copy its file.
//
//simvet:outside it reads and writes files
package archive

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/internal/base/outfile"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

// Limits say how much an archive keeps. A zero field means no limit.
type Limits struct {
	Age   time.Duration // since the end of the job
	Bytes int64
}

// Archive is a folder with results. Any goroutine may use it.
type Archive struct {
	folder string
	limits Limits
	log    *slog.Logger
	clock  clock // owned by the caller of Expire

	mu   sync.Mutex
	kept []entry // the newest first
}

type entry struct {
	protocol.KeptResult
	bytes int64
}

// Open opens a folder, and creates it if it does not exist. Files that are not results are left alone. Errors that no
// method can return are written to log.
func Open(folder string, limits Limits, log *slog.Logger) (*Archive, error) {
	if err := os.MkdirAll(folder, 0o750); err != nil {
		return nil, err
	}
	files, err := os.ReadDir(folder)
	if err != nil {
		return nil, err
	}
	a := &Archive{folder: folder, limits: limits, log: log, clock: openClock(folder, time.Now())}
	for _, file := range files {
		job, isResult := strings.CutSuffix(file.Name(), ".json")
		if !isResult || !isJob(job) {
			continue
		}
		e, err := a.readEntry(job)
		if err != nil {
			log.Warn("a file of the results is left out", "file", a.path(job), "error", err)
			continue
		}
		a.kept = append(a.kept, e)
	}
	a.sort()
	a.Expire(time.Now())
	return a, nil
}

func (a *Archive) readEntry(job string) (entry, error) {
	info, err := os.Stat(a.path(job))
	if err != nil {
		return entry{}, err
	}
	d, err := results.ReadHead(a.path(job))
	if err != nil {
		return entry{}, err
	}
	if d.Job != job {
		return entry{}, fmt.Errorf("it is the result of job %q", d.Job)
	}
	return entry{summaryOf(d), info.Size()}, nil
}

var jobID = regexp.MustCompile(`^[a-z0-9]{1,64}$`)

// isJob reports whether a text can be the id of a job. Any other text could be a path outside the folder.
func isJob(text string) bool { return jobID.MatchString(text) }

func (a *Archive) path(job string) string { return filepath.Join(a.folder, job+".json") }

func (a *Archive) sort() {
	slices.SortStableFunc(a.kept, func(x, y entry) int { return cmp.Compare(y.Started, x.Started) })
}

// summaryOf returns the main figures of a result.
func summaryOf(d *results.Document) protocol.KeptResult {
	h := d.Headline()
	kept := protocol.KeptResult{
		Job: d.Job, Name: d.Name, Owner: d.Owner, Team: d.Team, State: d.State, Code: uint32(max(h.ExitCode, 0)),
		Elapsed: milliseconds(&d.ElapsedMS), Requests: h.Requests, Errors: h.Errors,
		Interrupted: h.Requests - min(h.Ended, h.Requests), P50: milliseconds(h.P50), P99: milliseconds(h.P99),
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
	return results.Duration(*ms)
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

// Add stores a result, and replaces any earlier result of its job.
func (a *Archive) Add(d *results.Document) error {
	if !isJob(d.Job) {
		return fmt.Errorf("%q is no id of a job", d.Job)
	}
	text, err := results.Encode(d)
	if err != nil {
		return err
	}
	if err := outfile.WritePrivate(a.path(d.Job), text); err != nil {
		return err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if i := a.find(d.Job); i >= 0 {
		a.kept = slices.Delete(a.kept, i, i+1)
	}
	a.kept = append(a.kept, entry{summaryOf(d), int64(len(text))})
	a.sort()
	return nil
}

// expireAt removes the results that are too old, and then the oldest results until the archive is within its size
// limit. The newest result stays even if it alone is too large.
func (a *Archive) expireAt(now time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	size, kept := int64(0), a.kept[:0]
	for _, e := range a.kept {
		old := a.limits.Age > 0 && now.Sub(time.Unix(0, e.Started).Add(e.Elapsed)) > a.limits.Age
		if !old {
			size += e.bytes
		}
		if old || len(kept) > 0 && a.limits.Bytes > 0 && size > a.limits.Bytes {
			a.remove(a.path(e.Job))
		} else {
			kept = append(kept, e)
		}
	}
	a.kept = kept
}

func (a *Archive) remove(path string) {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		a.log.Warn("a file of the results cannot be removed", "error", err)
	}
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
	if err != nil {
		a.log.Warn("a result cannot be read", "job", job, "error", err)
	}
	return file, owner, err == nil
}
