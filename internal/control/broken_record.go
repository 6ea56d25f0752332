package control

import (
	"encoding/json"
	"strings"
	"time"
)

// A record is a mark and a line of JSON in the output of a test, which is the only channel that outlasts its process.
// `windtunnel test` removes records from what it shows.
const (
	storeMark = "windtunnel:store "
	endedMark = "windtunnel:ended "
)

// A StoreVerdict says how a store has failed. The values are part of the keys in failure files.
type StoreVerdict string

// The verdicts of cluster.Store.
const (
	StoreFails     StoreVerdict = "fails" // before anything has gone wrong
	StoreIsBroken  StoreVerdict = "is broken"
	StoreNeverEnds StoreVerdict = "never ends"
	StoreLosesData StoreVerdict = "loses data"
)

// StoreFailure is a failure that cluster.Store has found.
type StoreFailure struct {
	Verdict       StoreVerdict `json:"verdict"`
	Empty         bool         `json:"empty,omitempty"`           // the store had not stored a record yet
	AfterPowerCut bool         `json:"after_power_cut,omitempty"` // and not after a clean exit
	Lost          []int        `json:"lost,omitempty"`            // numbers of records
}

// Name tells the failures of one test apart: "the empty store is broken".
func (s StoreFailure) Name() string {
	if s.Empty {
		return "the empty store " + string(s.Verdict)
	}
	return "the store " + string(s.Verdict)
}

// Record returns the failure as a line that CutStoreFailure reads.
func (s StoreFailure) Record() string { return record(storeMark, s) }

// CutStoreFailure returns the first StoreFailure in a text, or nil, and the text without it.
func CutStoreFailure(text string) (*StoreFailure, string) {
	return cutRecord[StoreFailure](storeMark, text)
}

// Ended is a node whose program has failed the run: it has exited unexpectedly, crashed, or had a data race.
type Ended struct {
	Node   string        `json:"node"`
	Code   int           `json:"code"`   // the exit code; -1: ended by a signal
	At     time.Duration `json:"at"`     // virtual time since the run began
	Output string        `json:"output"` // of this process
}

// Record returns the end as a line that CutEnded reads.
func (e Ended) Record() string { return record(endedMark, e) }

// CutEnded returns the first Ended in a text, or nil, and the text without it.
func CutEnded(text string) (*Ended, string) { return cutRecord[Ended](endedMark, text) }

func record[T StoreFailure | Ended](mark string, value T) string {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err) // it has only numbers and strings
	}
	return "\n" + mark + string(text)
}

func cutRecord[T StoreFailure | Ended](mark, text string) (*T, string) {
	before, rest, found := strings.Cut(text, "\n"+mark)
	line, _, _ := strings.Cut(rest, "\n")
	var value T
	if !found || json.Unmarshal([]byte(line), &value) != nil {
		return nil, text
	}
	return &value, before + rest[len(line):]
}
