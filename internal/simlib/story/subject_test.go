package story_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/simlib/story"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// script is a trace that is being written, with one event every 100 ms.
type script []trace.Event

func (s *script) add(lane string, kind trace.Kind, text string) uint64 {
	n := uint64(len(*s) + 1)
	*s = append(*s, trace.Event{ID: n, Step: n, At: at(100 * int(n)), Lane: lane, Kind: kind, Text: text})
	return n
}

func (s *script) text(f explore.Failure) string {
	s.add("world", trace.Fail, f.Key)
	return story.Story{Outcome: explore.Outcome{Failure: &f, Trace: *s}, Strategy: "random"}.Text()
}

// twoJobs returns a run in which a job loses its worker w1, and another job then runs on w2.
func twoJobs() *script {
	s := &script{}
	s.add("w1", trace.Node, "boot")
	s.add("w2", trace.Node, "boot")
	s.add("gate/job", trace.Note, "accepted jfirst01")
	for n := range 5 {
		s.add("gate/job", trace.Note, fmt.Sprintf("checkpoint %d of jfirst01", n))
		s.add("world", trace.World, "w1>gate retransmits")
		s.add("world", trace.World, "w2>gate retransmits")
	}
	s.add("w1/heartbeat", trace.Log, `level=WARN msg="no response"`)
	s.add("gate/job", trace.Note, "closed the attempt of jfirst01")
	s.add("gate/job", trace.Note, "accepted jsecond2")
	for n := range 25 {
		s.add("w2/load", trace.Note, fmt.Sprintf("request %d of jsecond2", n))
	}
	return s
}

func TestACheckAtTheEndShowsWhatHappenedToItsJobAndNodes(t *testing.T) {
	text := twoJobs().text(explore.Failure{Key: "verdict", Invariant: true, Message: "job jfirst01 has lost w1."})
	assert.Contains(t, text, `what happened to jfirst01, w1, without routine events:
  +0.300s  gate/job      accepted jfirst01
  +1.700s  world         w1>gate retransmits (the last of 5)
  +1.900s  w1/heartbeat  level=WARN msg="no response"
  +2.000s  gate/job      closed the attempt of jfirst01
`)
	assert.NotContains(t, text, "jsecond2")
	assert.NotContains(t, text, "lines logged", "the only line is shown already")
}

func TestAShortIDIsNotConfusedWithALongerOne(t *testing.T) {
	for _, id := range []string{"c0-1", "k1", "order 1"} {
		s := twoJobs()
		s.add("gate/job", trace.Note, "accepted "+id)
		s.add("gate/job", trace.Note, "refused "+id+"2")
		for range 25 {
			s.add("w2/load", trace.Note, "idle")
		}
		text := s.text(explore.Failure{Key: "ends", Invariant: true, Message: id + " never ends"})
		assert.Contains(t, text, "what happened to "+id+", without routine events:")
		assert.NotContains(t, text, id+"2")
		assert.NotContains(t, text, "idle")
	}
}

func TestTheLastEventsAreShownIfTheyConcernTheFailingJob(t *testing.T) {
	text := twoJobs().text(explore.Failure{Key: "once", Invariant: true, Message: "job jsecond2 repeats a request"})
	assert.Contains(t, text, "accepted jsecond2\n")
	assert.Contains(t, text, "request 24 of jsecond2\n")
	assert.NotContains(t, text, "jfirst01")
}

func TestADataRaceShowsItsLinesAndTasks(t *testing.T) {
	module := t.TempDir()
	for name, text := range map[string]string{"go.mod": "module m", "a/a.go": "package a\n\tn++\n\treturn n\n"} {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(module, name)), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(module, name), []byte(text), 0o644))
	}
	t.Chdir(filepath.Join(module, "a"))
	s := &script{}
	delivery := s.add("n1", trace.Deliver, "n2 → n1 request join")
	s.add("n1/join", trace.Step, "")
	(*s)[1].Cause = delivery
	for range 30 {
		s.add("n2/other", trace.Note, "busy")
	}
	s.add("n1/count", trace.Step, "")
	text := s.text(explore.Failure{
		Key: sim.KeyDataRace + "a/a.go:2 and a/a.go:3", Message: "first n1/join writes it\nthen n1/count reads it",
	})
	assert.Contains(t, text, "the lines that race:\n  a/a.go:2  n++\n  a/a.go:3  return n\n")
	assert.Contains(t, text, `the last events of n1/join, n1/count:
  +0.200s  step 2   n1/join   step  is woken by n2 → n1 request join
  +3.300s  step 33  n1/count  step  continues
`)
	assert.NotContains(t, text, "busy")
}
