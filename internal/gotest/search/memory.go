package search

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/windtunnel/windtunnel/internal/base/outfile"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// Memory is what earlier calls know of the tests of a package. It holds as long as the test binary is the same.
type Memory struct {
	Format int    `json:"format"`
	Binary string `json:"binary"` // Binary is the hash of the test binary.
	// Alone says why the tests run one at a time; empty if they do not.
	Alone string                `json:"alone,omitempty"`
	Tests map[string]Remembered `json:"tests"`

	path string
}

// Remembered is what is known of a test that can be searched.
type Remembered struct {
	Examined run.Baseline `json:"examined"`
	Progress Progress     `json:"progress"`
}

// memoryFormat is the version of the file. One of another version is ignored: what it says is found out again.
const memoryFormat = 1

// Recall reads what earlier calls have found out about the tests of the package, run with these flags. Nothing is known
// if the package has changed since.
func Recall(p gotest.Package, cache string, flags []string) (Memory, error) {
	key := choice.HashString(0, fmt.Sprintf("%q", append([]string{p.Path, p.Folder}, flags...)))
	m := Memory{
		Format: memoryFormat, Tests: map[string]Remembered{},
		path: filepath.Join(cache, "searched", fmt.Sprintf("%016x.json", key)),
	}
	binary, err := os.Open(p.Binary)
	if err != nil {
		return m, err
	}
	defer binary.Close()
	digest := sha256.New()
	if _, err := io.Copy(digest, binary); err != nil {
		return m, err
	}
	m.Binary = fmt.Sprintf("%x", digest.Sum(nil))
	text, err := os.ReadFile(m.path)
	if err != nil {
		return m, nil // There was no earlier call, or its memory cannot be read.
	}
	earlier := Memory{path: m.path}
	if json.Unmarshal(text, &earlier) != nil || earlier.Format != m.Format || earlier.Binary != m.Binary ||
		earlier.Tests == nil {
		return m, nil
	}
	return earlier, nil
}

// Note adds a search of a test. One that has failed is searched from the beginning the next time: otherwise a call that
// has less time for it could pass. Nothing is kept of a cluster, whose programs may change while its test does not.
func (m Memory) Note(test string, e run.Baseline, searched Progress, failed bool) {
	if e.Cluster {
		return
	}
	r := Remembered{Examined: e, Progress: m.Tests[test].Progress.plus(searched)}
	if failed {
		r.Progress = Progress{}
	}
	m.Tests[test] = r
}

// Write stores the memory for the next call.
func (m Memory) Write() error {
	if err := os.MkdirAll(filepath.Dir(m.path), 0o755); err != nil {
		return err
	}
	text, err := json.Marshal(m)
	if err != nil {
		return err
	}
	return outfile.Write(m.path, text)
}

// recall reads what earlier calls have searched. A seed demands the same runs each time, whatever was searched before.
func (s *Engine) recall() {
	s.memory = map[string]Memory{}
	if !s.Resume || s.With.IsSet() { // the data of servers may change while the tests do not
		return
	}
	for _, p := range s.packages {
		if p.Binary == "" {
			continue
		}
		flags := slices.Concat(s.test(p, "").Args, []string{fmt.Sprint(s.Outside, s.Leaks)})
		memory, err := Recall(p, s.cache, flags)
		if err != nil {
			s.Warn(err)
			continue
		}
		s.memory[p.Path] = memory
	}
}

// remember stores what was searched for the next call.
func (s *Engine) remember(reports []Report) {
	for _, report := range reports {
		test := s.tests[report.Scenario]
		failed := report.Diverged != nil || len(report.Unknown) > 0
		for _, found := range report.Found {
			k := s.known.Find(report.Scenario, found.Outcome.Failure)
			failed = failed || k == nil || k.finding.Accepted == ""
		}
		if memory := s.memory[test.Package.Path]; memory.Tests != nil {
			memory.Note(test.Name, s.examined[report.Scenario], report.Progress, failed)
		}
	}
	for _, memory := range s.memory {
		if err := memory.Write(); err != nil {
			s.Warn(fmt.Errorf("the next call will not know what was searched: %w", err))
			return
		}
	}
}
