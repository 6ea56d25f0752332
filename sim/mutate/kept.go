package mutate

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"sync"
)

// kept holds the results of earlier runs. It is stored in a file of JSON lines that is only appended to, so an
// interrupted run loses only the measurement in progress.
type kept struct {
	name  string // the file's name; "" means that nothing is kept
	mutex sync.Mutex
	lines map[string]Score // by key
}

// A keptLine is the score of one search strategy on a mutant. For a mutant that an ordinary test must catch, it has no
// Score, and records that the test has caught the mutant.
type keptLine struct {
	Mutant string `json:"mutant"`
	Digest string `json:"digest"` // the hash of the mutant's text
	Test   string `json:"test,omitempty"`
	Seed   uint64 `json:"seed,omitempty"`
	Bases  int    `json:"bases,omitempty"` // the number of searches, each from its own base seed; Seed is the first
	*Score
}

// key identifies a measurement. It includes all settings that affect the result.
func (l keptLine) key() string {
	if l.Score == nil {
		return fmt.Sprintf("%s %s %s", l.Mutant, l.Digest, l.Test)
	}
	return fmt.Sprintf("%s %s %d+%d*%d %s", l.Mutant, l.Digest, l.Seed, l.Bases, l.Schedules, l.Strategy)
}

// openKept reads the kept results. It removes an incomplete last line.
func openKept(name string) (*kept, error) {
	k := &kept{name: name, lines: map[string]Score{}}
	if name == "" {
		return k, nil
	}
	text, err := os.ReadFile(name)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("what is kept: %w", err)
	}
	whole := text[:bytes.LastIndexByte(text, '\n')+1]
	if len(whole) < len(text) {
		if err := os.Truncate(name, int64(len(whole))); err != nil {
			return nil, fmt.Errorf("what is kept: %w", err)
		}
	}
	for line := range bytes.Lines(whole) {
		var l keptLine
		if err := json.Unmarshal(line, &l); err != nil {
			return nil, fmt.Errorf("what is kept in %s: %w", name, err)
		}
		k.set(l)
	}
	return k, nil
}

func (k *kept) set(l keptLine) {
	score := Score{}
	if l.Score != nil {
		score = *l.Score
	}
	k.lines[l.key()] = score
}

func (k *kept) get(l keptLine) (Score, bool) {
	k.mutex.Lock()
	defer k.mutex.Unlock()
	score, ok := k.lines[l.key()]
	return score, ok
}

// add appends a line to the file and stores it.
func (k *kept) add(l keptLine) error {
	if k.name == "" {
		return nil
	}
	text, err := json.Marshal(l)
	if err != nil {
		return fmt.Errorf("keep %s: %w", l.Mutant, err)
	}
	k.mutex.Lock()
	defer k.mutex.Unlock()
	k.set(l)
	file, err := os.OpenFile(k.name, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return fmt.Errorf("keep %s: %w", l.Mutant, err)
	}
	_, err = file.Write(append(text, '\n'))
	if closeErr := file.Close(); err == nil {
		err = closeErr
	}
	if err != nil {
		return fmt.Errorf("keep %s: %w", l.Mutant, err)
	}
	return nil
}

// lineOf returns a mutant's line without a score. That is the whole line for a mutant that an ordinary test catches.
func lineOf(m Mutant) keptLine {
	digest := sha256.Sum256(m.Format())
	l := keptLine{Mutant: m.ID, Digest: hex.EncodeToString(digest[:8])}
	if m.Scenario == "" {
		l.Test = m.Test.Package + " " + m.Test.Name
	}
	return l
}

func scoreLine(m Mutant, c Config, s Score) keptLine {
	l := lineOf(m)
	l.Seed, l.Bases, l.Score = c.Seed, c.Bases, &s
	return l
}

func (k *kept) score(m Mutant, c Config, strategy string) (Score, bool) {
	return k.get(scoreLine(m, c, Score{Strategy: strategy, Schedules: c.Schedules}))
}

func (k *kept) addScore(m Mutant, c Config, s Score) error { return k.add(scoreLine(m, c, s)) }

func (k *kept) addTest(m Mutant) error { return k.add(lineOf(m)) }

// hasAll reports whether all results of a mutant are known.
func (k *kept) hasAll(m Mutant, c Config) bool {
	if m.Scenario == "" {
		_, ok := k.get(lineOf(m))
		return ok
	}
	for _, strategy := range c.Strategies {
		if _, ok := k.score(m, c, strategy); !ok {
			return false
		}
	}
	return true
}
