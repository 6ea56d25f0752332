package choice

import (
	"strconv"
	"strings"
)

// Kind classifies a Choice, so that a Chooser can select the kinds that it decides.
type Kind uint8

// The kinds.
const (
	Pick   Kind = iota // which of several ready tasks runs next: the answer is a rank, the lowest runs
	Stall              // by how much a task runs late, as on a slow CPU
	Delay              // how long something outside a task takes: a message, a write
	Fault              // whether, where and for how long something breaks
	Config             // a size or setting that is drawn once per run
	Seed               // the start of a random sequence that is not itself recorded
	KindCount
)

var kindNames = [KindCount]string{"pick", "stall", "delay", "fault", "config", "seed"}

func (k Kind) String() string {
	if k < KindCount {
		return kindNames[k]
	}
	return "kind" + strconv.Itoa(int(k))
}

// Choice is one question to a Chooser.
type Choice struct {
	Kind         Kind
	Stream       *Stream  // the sequence of questions that it belongs to, such as the delays of one task
	N            uint64   // the question's number in its stream, from 0
	Alternatives int      // the answer is in [0, Alternatives); at least 1, below 1<<32
	Weights      []uint32 // the alternatives' relative weights, their sum below 1<<32; nil: all equal
}

// Chooser answers the questions of a run. A run uses one Chooser, from one goroutine at a time.
type Chooser interface {
	// Choose returns an answer in [0, c.Alternatives). 0 is the default answer.
	Choose(c Choice) int
}

// Key identifies the question across runs, by its kind, its stream's label and its number: "pick g1#0/push 17".
func (c Choice) Key() string { return string(c.AppendKey(make([]byte, 0, len(c.Stream.label)+16))) }

// AppendKey appends the question's key.
func (c Choice) AppendKey(b []byte) []byte {
	b = append(b, c.Kind.String()...)
	b = append(b, ' ')
	b = append(b, c.Stream.label...)
	b = append(b, ' ')
	return strconv.AppendUint(b, c.N, 10)
}

// SplitKey splits a question's key into its stream, with the kind ("pick g1#0/push"), and its number. It returns
// false if the key does not end in a number.
func SplitKey(key string) (stream string, n uint64, ok bool) {
	at := strings.LastIndexByte(key, ' ')
	if at < 0 {
		return "", 0, false
	}
	n, err := strconv.ParseUint(key[at+1:], 10, 64)
	return key[:at], n, err == nil
}

// JoinKey is the opposite of SplitKey.
func JoinKey(stream string, n uint64) string { return stream + " " + strconv.FormatUint(n, 10) }

// Follower is a Chooser that keeps track of the run that it chooses for. The simulator calls StepDone at the end of
// every step, before the first question of the next step.
type Follower interface {
	Chooser
	StepDone()
}
