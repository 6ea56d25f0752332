package ops

import (
	"reflect"
	"slices"

	"github.com/windtunnel/windtunnel/internal/abi/program"
	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/account"
)

// uncomparedRemedy is the advice for results that were not compared. A gap is something that a passing test has not
// checked; the output lists each gap with its remedy.
const uncomparedRemedy = "add an ops.End operation that returns what matters as a number or a string"

// noteUncompared records what was not checked in a run that has passed although its results were compared only in part.
// A specification has the results of sequential runs of one generated program, s.p; s.c is its checker.
func (s *specification) noteUncompared(run outcome) {
	c := s.c
	if c.acceptsAnyResult || c.realTime {
		return
	}
	if s.orderInsufficient {
		c.runs.AddGap("concurrent results that may depend on goroutines or time", uncomparedRemedy)
	}
	if run.waited && !run.has(running) { // A call has outlasted Patience, but has returned in the end.
		c.runs.AddGap("the results of runs in which a call outlasts ops.Patience", "raise it if that call is only slow")
	}
	for _, key := range run.clipped {
		c.runs.AddGap("the rest of the long results of "+c.operation(key).name, uncomparedRemedy)
	}
	for i, varies := range s.varies {
		if varies {
			c.runs.AddGap("the results of "+c.operation(s.p.Calls()[i].Operation).name+", which vary", uncomparedRemedy)
		}
	}
	if !s.hasNotedResults {
		s.hasNotedResults = true
		for _, call := range s.p.Calls() {
			o := c.operation(call.Operation)
			for i := range o.function.Type().NumOut() {
				if t := o.function.Type().Out(i); hidesContent(t, resultDepth) {
					c.runs.AddGap("the content of the "+t.String()+" from "+o.name, uncomparedRemedy)
				}
			}
		}
	}
}

// hidesContent reports whether resultText leaves out data of the values of a type, however small they are.
func hidesContent(t reflect.Type, depth int) bool {
	switch t.Kind() {
	case reflect.Pointer, reflect.Map:
		return true
	case reflect.Slice, reflect.Array: // A named type may contain itself.
		return depth < 0 || hidesContent(t.Elem(), depth-min(len(t.Name()), 1))
	case reflect.Struct:
		for i := range t.NumField() {
			if f := t.Field(i); depth <= 0 || !f.IsExported() || hidesContent(f.Type, depth-1) {
				return t != timeType
			}
		}
	default:
	}
	return false
}

// isClipped reports whether resultText leaves out the end of a string, a slice or an array within a value.
func isClipped(v reflect.Value, depth int) (clipped bool) {
	switch v.Kind() {
	case reflect.String:
		return v.Len() > maxString
	case reflect.Interface:
		return v.Type() != errorType && isClipped(v.Elem(), depth)
	case reflect.Slice, reflect.Array:
		clipped = v.Len() > maxElements
		for i := 0; i < v.Len() && !clipped; i++ {
			clipped = isClipped(v.Index(i), depth)
		}
	case reflect.Struct:
		for i := 0; i < v.NumField() && depth > 0 && !clipped; i++ {
			clipped = v.Field(i).CanInterface() && isClipped(v.Field(i), depth-1)
		}
	default:
	}
	return clipped
}

// calledOperations records what has become of the operations of the type under test, by their names.
type calledOperations struct {
	// Planned has the operations that generated programs call, and Returned the operations that have returned in a
	// concurrent run.
	Planned, Returned []string
	worked, panicked  []string // the operations that have returned, or panicked, in a sequential run
}

// noteSequentialRun adds the calls of a sequential run.
func (s *specification) noteSequentialRun(o outcome) {
	for i, call := range s.p.Calls() {
		if name := s.c.operation(call.Operation).name; o.results[i].State == returned {
			s.c.called.worked = appendNew(s.c.called.worked, name)
		} else if o.results[i].State == panicked {
			s.c.called.panicked = appendNew(s.c.called.panicked, name)
		}
	}
}

// notePlanned adds the calls of a generated program. The program may still be left out, if its calls panic in a
// sequential run.
func (c *checker) notePlanned(p program.Program) {
	for _, call := range p.Calls() {
		c.called.Planned = appendNew(c.called.Planned, c.operation(call.Operation).name)
	}
}

// noteCalls adds the calls of a concurrent run.
func (s *specification) noteCalls(o outcome) {
	s.c.notePlanned(s.p)
	for i, call := range s.p.Calls() {
		if o.results[i].State == returned {
			s.c.called.Returned = appendNew(s.c.called.Returned, s.c.operation(call.Operation).name)
		}
	}
}

func (c calledOperations) plus(more calledOperations) calledOperations {
	c.Planned, c.Returned = appendNew(c.Planned, more.Planned...), appendNew(c.Returned, more.Returned...)
	return c
}

const (
	neverReturned       = ", which has returned in no run"
	neverReturnedRemedy = "see whether it always panics, let another operation return its argument or unblock it, " +
		"or raise ops.Patience"
)

// send tells `windtunnel test` which operations have returned or panicked. The command combines the reports of all
// processes, because one process runs too few programs to conclude that an operation never returns.
func (c calledOperations) send(test string) {
	for _, name := range c.Planned {
		kind := records.Unreached
		if slices.Contains(c.Returned, name) {
			kind = records.Reached
		}
		kind.Send(name+" in "+test+neverReturned, neverReturnedRemedy)
		if kind == records.Reached || slices.Contains(c.worked, name) {
			records.Reached.Send(name+" in "+test, "")
		} else if slices.Contains(c.panicked, name) {
			records.Panicked.Send(name+" in "+test, "")
		}
	}
}

func (c calledOperations) gaps() (a account.Account) {
	for _, name := range c.Planned {
		if !slices.Contains(c.Returned, name) {
			a.AddGap(name+neverReturned, neverReturnedRemedy)
		}
	}
	return a
}

func appendNew(names []string, more ...string) []string {
	for _, name := range more {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}
