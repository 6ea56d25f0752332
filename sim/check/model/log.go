package model

import (
	"fmt"

	"github.com/anishathalye/porcupine"
)

// Log is an append-only sequence of records, which starts empty. Positions start at 0 and never change.
//
//	Append[V]{Value}  returns an int: the position of the record
//	ReadFrom{...}     returns a []V: the records from a position to the last one, or as many as were
//	                  requested; nil or an empty slice if there are none
func Log[V comparable]() porcupine.Model {
	return porcupine.Model{
		Init: func() any { return (*record[V])(nil) },
		Step: func(state, input, output any) (bool, any) {
			last := state.(*record[V])
			switch in := input.(type) {
			case Append[V]:
				return matches(output, last.length()), last.append(in.Value)
			case ReadFrom:
				values, answered := output.([]V)
				return isLost(output) || answered && last.reads(in, values), last
			}
			return false, last
		},
		Equal:             func(a, b any) bool { return equalLogs(a.(*record[V]), b.(*record[V])) },
		DescribeOperation: describe,
		DescribeState: func(state any) string {
			return fmt.Sprintf("%d records", state.(*record[V]).length())
		},
	}
}

// record is a log, represented by its last record. Logs share their common prefix, so that an append is cheap.
type record[V comparable] struct {
	before   *record[V]
	jump     *record[V] // an earlier record; prefix follows these links to take only O(log n) steps
	position int
	value    V
}

func (r *record[V]) length() int {
	if r == nil {
		return 0
	}
	return r.position + 1
}

// append returns a longer log. Its jumps form a skew-binary list (Myers, "An applicative random-access stack", 1983).
func (r *record[V]) append(value V) *record[V] {
	next := &record[V]{before: r, jump: r, position: r.length(), value: value}
	if r != nil && r.jump != nil && r.length()-r.jump.length() == r.jump.length()-r.jump.jump.length() {
		next.jump = r.jump.jump
	}
	return next
}

// prefix returns the log of the first n records.
func (r *record[V]) prefix(n int) *record[V] {
	for r.length() > n {
		if r.jump.length() >= n {
			r = r.jump
		} else {
			r = r.before
		}
	}
	return r
}

// reads reports whether values is the correct result of the read.
func (r *record[V]) reads(in ReadFrom, values []V) bool {
	want := max(r.length()-in.From, 0)
	if in.Most > 0 {
		want = min(want, in.Most)
	}
	if in.From < 0 || len(values) != want {
		return false
	}
	for r = r.prefix(in.From + want); r.length() > in.From; r = r.before {
		if r.value != values[r.position-in.From] {
			return false
		}
	}
	return true
}

func equalLogs[V comparable](r, s *record[V]) bool {
	return r.length() == s.length() && haveSameSuffix(r, s, r.length())
}

// haveSameSuffix reports whether two logs have the same last n values.
func haveSameSuffix[V comparable](r, s *record[V], n int) bool {
	for ; n > 0 && r != s; r, s, n = r.before, s.before, n-1 {
		if r.value != s.value {
			return false
		}
	}
	return true
}

// Append adds a record at the end.
type Append[V comparable] struct{ Value V }

// ReadFrom reads records, beginning at position From. Most is the maximum number of records; zero means no
// limit.
type ReadFrom struct{ From, Most int }

func (a Append[V]) String() string { return fmt.Sprintf("append %v", a.Value) }

func (r ReadFrom) String() string {
	if r.Most == 0 {
		return fmt.Sprintf("read from %d", r.From)
	}
	return fmt.Sprintf("read %d from %d", r.Most, r.From)
}
