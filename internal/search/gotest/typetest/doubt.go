package typetest

import (
	"go/types"
	"maps"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/program"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/account"
)

// Failure is what has happened in a failing run of a test.
type Failure struct {
	Kind     program.Kind
	Program  program.Program
	Accesses []Access            // the accesses of a data race
	Stuck    []program.Goroutine // the goroutines that a hang or a leak has left
}

// Doubt returns why a failure of a generated test may be a misuse of the type under test rather than a bug, or "". Much
// depends on t.promise, which says how strong the evidence is that the type is meant for concurrent use.
//
// A program makes the calls in Before, then runs each list of calls in Beside in a goroutine of its own, and then makes
// the calls in After.
func (p *Package) Doubt(t Test, f Failure) account.Reason {
	calls := t.methodsOf(t.racingCalls(f.Program, f.Accesses))
	isConcurrent := len(f.Program.Beside) > 1
	isDoubtful := func(m method) bool {
		return m.misuseReason != "" &&
			(m.misuseReason != account.Aliased || slices.ContainsFunc(f.Accesses, Access.isInTest))
	}
	if at := slices.IndexFunc(calls, isDoubtful); at >= 0 && isConcurrent {
		return calls[at].misuseReason
	}
	allLock := hasField(t.named, isMutex) && every(calls, func(m method) bool { return m.does(locks) })
	switch {
	case isConcurrent && t.promise == disputed:
		// The type's code suggests concurrent use, but its comment denies it.
		return account.DeniedUse
	case isConcurrent && t.promise < implied && !(allLock && (f.Kind == program.Race || waitForMutexes(f.Stuck))):
		return account.Unpromised
	case f.Kind == program.Race && isConcurrent && t.mayBeMisuse(calls, f.Accesses):
		return account.Unlocked
	case f.Kind == program.Race:
	case t.Type == packageName:
		return account.Global // Package variables keep their values, so an earlier run may be the cause.
	case slices.ContainsFunc(f.Stuck, func(g program.Goroutine) bool { return p.waitsForReader(g, t, f.Program) }):
		return account.Unread // The program does not receive from a channel of the type.
	case f.Kind == program.Leak && every(f.Stuck, func(g program.Goroutine) bool {
		return strings.Contains(g.Creator, "."+t.Name+".")
	}):
		return account.OurLeak // The test itself has started the goroutines that are left.
	case f.Kind == program.Hang && t.countUnreleased(f.Program) > 1:
		return account.Unreleased
	}
	return ""
}

func waitForMutexes(stuck []program.Goroutine) bool {
	return every(stuck, program.Goroutine.WaitsForMutex)
}

// methodsOf returns the methods of some calls. A call of time.Sleep has none.
func (t Test) methodsOf(calls []program.Call) (methods []method) {
	for _, c := range calls {
		if m, ok := t.methods[c.Operation]; ok {
			methods = append(methods, m)
		}
	}
	return methods
}

// racingCalls returns the calls that make the accesses of a data race, in a program that ops.Check has generated. If
// these calls are not known, it returns all concurrent calls (p.Beside).
func (t Test) racingCalls(p program.Program, accesses []Access) (racing []program.Call) {
	all := slices.Concat(p.Beside...)
	for _, a := range accesses {
		if at := slices.IndexFunc(all, func(c program.Call) bool {
			m, ok := t.methods[c.Operation]
			return ok && strings.HasSuffix(a.entry, "."+m.Name())
		}); at >= 0 {
			racing = append(racing, all[at])
		}
	}
	if len(racing) < 2 {
		return all
	}
	return racing
}

// mayBeMisuse reports whether a data race may be a misuse of the type, because nothing shows that its methods are meant
// to run concurrently.
func (t Test) mayBeMisuse(racing []method, accesses []Access) bool {
	if t.promise == stated || every(racing, method.isConstructor) {
		return false
	}
	// A method guards if it uses a lock, an atomic variable or the like, and joins if it waits for a WaitGroup.
	return !slices.ContainsFunc(racing, func(m method) bool { return m.does(guards | joins) }) ||
		t.Type == packageName && every(accesses, func(a Access) bool { return a.protection == unprotected })
}

// hasField reports whether a type, which may be nil, is a struct with a field for which holds returns true.
func hasField(t *types.Named, holds func(*types.Var) bool) bool {
	return slices.ContainsFunc(fieldsOf(t), holds)
}

func fieldsOf(t *types.Named) []*types.Var {
	if t != nil {
		if u, ok := t.Underlying().(*types.Struct); ok {
			return slices.Collect(u.Fields())
		}
	}
	return nil
}

// countUnreleased returns how many handles (see isHandle) the calls of a program obtain and never release. A goroutine
// releases a handle by calling one of its methods.
func (t Test) countUnreleased(p program.Program) (count int) {
	for _, calls := range append([][]program.Call{p.Before, p.After}, p.Beside...) {
		held := 0
		for _, call := range calls {
			m := t.methods[call.Operation]
			if m.Func == nil {
				continue
			}
			if m.isOfHandle || slices.ContainsFunc(slices.Collect(m.Signature().Params().Variables()), t.isHandle) {
				held = max(held-1, 0) // A call that needs a handle is skipped if none is held.
			} else if results := m.Signature().Results(); results.Len() > 0 && t.isHandle(results.At(0)) {
				held += max(call.Repeat, 1)
				// Handles in a slice are never passed to a call, and so never released.
				if _, isSlice := results.At(0).Type().(*types.Slice); isSlice {
					count += 2
				}
			}
		}
		count += held
	}
	return count
}

// isHandle reports whether a variable is a handle, or a slice of handles. A handle is a value that the type under test
// hands out and whose methods the test calls, such as a resource of a pool.
func (t Test) isHandle(v *types.Var) bool {
	of := v.Type()
	if several, ok := of.(*types.Slice); ok {
		of = several.Elem()
	}
	return namedOf(of) != nil && slices.Contains(t.handles, namedOf(of).Obj())
}

// WithoutObservers returns a program without its concurrent calls that only read. ok is false if there are no such
// calls. It is also false if the other calls write at most one field, because a reader then cannot see a half-done
// update.
func (t Test) WithoutObservers(p program.Program) (_ program.Program, ok bool) {
	written, beside := fields{}, p.Beside
	p.Beside = nil
	for _, calls := range beside {
		kept := slices.DeleteFunc(slices.Clone(calls), func(c program.Call) bool {
			maps.Copy(written, t.methods[c.Operation].writes)
			return t.methods[c.Operation].isObserver()
		})
		ok = ok || len(kept) < len(calls)
		if len(kept) > 0 {
			p.Beside = append(p.Beside, kept)
		}
	}
	return p, ok && len(written) > 1
}

// ClosingFirst returns the program with its closing call, such as Close, moved before the concurrent calls. ok is false
// unless the program closes the value after the concurrent calls.
func (t Test) ClosingFirst(p program.Program) (_ program.Program, ok bool) {
	at := slices.IndexFunc(p.After, func(c program.Call) bool { return t.methods[c.Operation].isClosing() })
	if at < 0 {
		return p, false
	}
	p.Before, p.After = append(slices.Clip(p.Before), p.After[at]), p.After[:at]
	return p, true
}
