package equivalence

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Run is the result of starting a service once and sending it some requests: its responses, and its data before and
// after.
type Run struct {
	Started       time.Time // Started is when the service began to start.
	Busy          Period    // Busy is the time from the first request until the last response.
	Before, After State
	Responses     []Response // Responses has one element for each request, also for those that were not sent.
	Restless      []string   // Restless names the tables that were still changing when After was read.
	// Lag is an upper bound on how long the search has delayed work that follows a response. Faulted says that the test
	// has injected a fault, which may have delayed that work without a bound.
	Lag     time.Duration `json:",omitempty"`
	Faulted bool          `json:",omitempty"`
}

// State is the content of a service's databases at one moment.
type State struct {
	At        time.Time
	Tables    map[string]Table
	Sequences map[string]int64 // Sequences has the latest value that was drawn from each sequence.
}

// RowIDSuffix is the suffix of the name of a sequence that may hand out the value of a deleted row again, as the rowids
// of SQLite do.
const RowIDSuffix = " (rowid)"

// ReadsTable is the name of a pseudo-table with the responses to read-only requests. These requests are sent after the
// real tables have been read.
const ReadsTable = "(later reads)"

// Table is a table of PostgreSQL or MySQL, or the keys of a Redis server. The order of its rows does not matter.
type Table struct {
	Columns []Column
	Rows    []Row
}

// Column describes a column of a Table.
type Column struct {
	Name string
	Key  bool // Key says that the column is part of the primary key.
	// Sequence names the sequence that the schema gives as the source of the values, also through foreign keys.
	Sequence   string
	IsResponse bool `json:",omitempty"` // IsResponse says that the values are compared as responses are.
}

// Row has one value for each column.
type Row struct {
	Values []Value
	// TTL is the time until the row expires, or 0. Such a row is a cache entry or a lease, which a run may lack.
	// Rows with the same first value are the members of one key, and expire together.
	TTL time.Duration
}

// Value is the content of a cell.
type Value struct {
	Text string
	Null bool
}

// MarshalText implements encoding.TextMarshaler. Unlike a JSON string, it keeps bytes that are not valid UTF-8.
func (v Value) MarshalText() ([]byte, error) {
	if v.Null {
		return []byte{}, nil
	}
	return strconv.AppendQuote(nil, v.Text), nil
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (v *Value) UnmarshalText(text []byte) (err error) {
	*v = Value{Null: len(text) == 0}
	if !v.Null {
		v.Text, err = strconv.Unquote(string(text))
	}
	return err
}

// Outcome says how a request has ended.
type Outcome int

// The outcomes.
const (
	NotSent   Outcome = iota
	Responded         // The response is compared.
	Rejected          // like Responded, but the request is wrong, as with the statuses 400 and 404
	Declined          // The service has refused the request, which must have no effect.
	Errored           // The service has reported an error of its own. The request may have taken effect.
	Unknown           // There is no response. The request may have taken effect.
)

// Response is the end of a request.
type Response struct {
	Outcome Outcome
	Text    string // Text is the response, or the error.
	Status  int    // Status is the status code of HTTP, or 0.
	Header  string // Header has lines of the form "Name: value". Only Check.GrantedTwice looks at them.
}

// MarshalText is like Value.MarshalText.
func (r Response) MarshalText() ([]byte, error) {
	return fmt.Appendf(nil, "%d %d %q %q", r.Outcome, r.Status, r.Text, r.Header), nil
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (r *Response) UnmarshalText(text []byte) error {
	_, err := fmt.Sscanf(string(text), "%d %d %q %q", &r.Outcome, &r.Status, &r.Text, &r.Header)
	return err
}

// comparable reports whether the response is compared with the responses of other runs.
func (r Response) comparable() bool { return r.Outcome == Responded || r.Outcome == Rejected }

// hasUnknownEffect reports whether it is unknown if the request has taken effect.
func (r Response) hasUnknownEffect() bool { return r.Outcome == Errored || r.Outcome == Unknown }

// Throttled reports whether the response comes from a rate limiter, or a limit on concurrent requests. A conflict,
// which has the status 409, does not count, because the service has seen both requests.
func (r Response) Throttled() bool {
	return r.Status == http.StatusTooManyRequests && r.Outcome == Declined ||
		r.Status == http.StatusServiceUnavailable && r.Outcome == Errored
}

// tableNames returns the names of the tables that any of the states has, sorted.
func tableNames(states ...State) (names []string) {
	for _, s := range states {
		names = slices.AppendSeq(names, maps.Keys(s.Tables))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// storedTables is tableNames without ReadsTable.
func storedTables(states ...State) []string {
	return slices.DeleteFunc(tableNames(states...), func(name string) bool { return name == ReadsTable })
}

func (r Run) changes(table string) bool {
	return !sameRows(r.Before.Tables[table].Rows, r.After.Tables[table].Rows)
}

func (r Run) hasEffect() bool { return slices.ContainsFunc(storedTables(r.Before, r.After), r.changes) }

// newCells returns for each new or changed row of a table, by its index, the columns whose values no replaced row had.
func (r Run) newCells(table string) map[int][]int {
	if !r.changes(table) {
		return nil
	}
	type cell struct {
		column int
		Value
	}
	earlier, later := r.Before.Tables[table].Rows, r.After.Tables[table].Rows
	removed, added := unsharedRows(earlier, later)
	replaced, cells := map[cell]bool{}, map[int][]int{}
	for _, i := range removed {
		for column, v := range earlier[i].Values {
			replaced[cell{column, v}] = true
		}
	}
	for _, i := range added {
		for column, v := range later[i].Values {
			if !replaced[cell{column, v}] {
				cells[i] = append(cells[i], column)
			}
		}
	}
	return cells
}

// StoresTime reports whether the requests have stored a time with a fraction of a second. Such times show which request
// has read the clock first.
func (r Run) StoresTime() bool {
	isExactTime := func(word string) bool {
		t, isTime := parseTime(word, r.Started)
		return isTime && t.Nanosecond() != 0
	}
	for _, name := range storedTables(r.After) {
		table := r.After.Tables[name]
		for i, columns := range r.newCells(name) {
			for _, column := range columns {
				if slices.ContainsFunc(splitWords(table.Rows[i].Values[column].Text), isExactTime) {
					return true
				}
			}
		}
	}
	return false
}

// drew reports whether the requests have taken the value from a sequence of the database.
func (r Run) drew(sequence string, value int64) bool {
	from, to := r.Before.Sequences[sequence], r.After.Sequences[sequence]
	return from < value && value <= to || to <= value && value < from
}

// mayHaveDrawn is like drew, but accepts any positive value of a sequence whose name ends in RowIDSuffix, which may
// reuse the ID of a deleted row. Call it only for the ID of a new row.
func (r Run) mayHaveDrawn(sequence string, value int64) bool {
	return r.drew(sequence, value) || value > 0 && strings.HasSuffix(sequence, RowIDSuffix)
}

// WithoutExpiring returns the state without the rows that have a TTL.
func (s State) WithoutExpiring() State {
	s.Tables = maps.Clone(s.Tables)
	for name, table := range s.Tables {
		table.Rows = slices.DeleteFunc(slices.Clone(table.Rows), func(r Row) bool { return r.TTL > 0 })
		s.Tables[name] = table
	}
	return s
}

// Changed returns the tables that differ between two states of one run. Times do not count, so that a service with a
// heartbeat can be at rest.
func Changed(earlier, later State) (names []string) {
	for _, name := range storedTables(earlier, later) {
		a, b := earlier.Tables[name].Rows, later.Tables[name].Rows
		if sameRows(a, b) {
			continue
		}
		removed, added := unsharedRows(a, b)
		if !sameRows(withoutTimes(a, removed, later.At), withoutTimes(b, added, later.At)) {
			names = append(names, name)
		}
	}
	return names
}

// withoutTimes returns the rows at some indexes, with their times removed.
func withoutTimes(rows []Row, indexes []int, now time.Time) (masked []Row) {
	for _, i := range indexes {
		values := slices.Clone(rows[i].Values)
		for column, v := range values {
			values[column].Text = strings.Join(slices.DeleteFunc(splitWords(v.Text), func(word string) bool {
				_, isTime := parseTime(word, now)
				return isTime
			}), "")
		}
		masked = append(masked, Row{Values: values})
	}
	return masked
}
