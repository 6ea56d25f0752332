package typetest

import (
	"go/types"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/program"
)

func isStream(v *types.Var) bool {
	channel, ok := v.Type().Underlying().(*types.Chan)
	return ok && channel.Elem().String() != "struct{}" && (v.Exported() || !v.IsField())
}

// hasField reports whether a type, which may be nil, is a struct with a field that has a property.
func hasField(t *types.Named, holds func(*types.Var) bool) bool {
	if t == nil {
		return false
	}
	u, ok := t.Underlying().(*types.Struct)
	return ok && slices.ContainsFunc(slices.Collect(u.Fields()), holds)
}

// returnsStream reports whether a method returns a channel of values, or a struct with one, that nothing reads.
func returnsStream(m method) bool {
	return !m.isDrained() && slices.ContainsFunc(slices.Collect(m.Signature().Results().Variables()),
		func(result *types.Var) bool { return isStream(result) || hasField(namedOf(result.Type()), isStream) })
}

// takesOwnType reports whether programs pass the receiver of a method as an argument, too.
func takesOwnType(m method) bool {
	if m.Signature().Recv() == nil {
		return false
	}
	return slices.ContainsFunc(slices.Collect(m.Signature().Params().Variables()), func(v *types.Var) bool {
		return types.NewMethodSet(v.Type()).Len() > 0 && types.AssignableTo(m.Signature().Recv().Type(), v.Type())
	})
}

var releaseName = regexp.MustCompile(`^(Release|Return|Close|Commit|Abort|Rollback|Done)`)

// countUnreleased returns how many calls of a program return a resource that their goroutine does not release.
func (t Test) countUnreleased(p program.Program) (count int) {
	for _, calls := range append([][]program.Call{p.Before, p.After}, p.Beside...) {
		held := 0
		for _, call := range calls {
			switch m := t.methods[call.Operation]; {
			case m.Func == nil || m.isClosing():
			case releaseName.MatchString(m.Name()):
				held = max(held-1, 0) // Without a resource, the call is not made.
			case m.Signature().Results().Len() > 0:
				result := m.Signature().Results().At(0).Type()
				if several, ok := result.(*types.Slice); ok && isResource(several.Elem()) {
					count += 2 // No call gets the elements.
				} else if isResource(result) {
					held += max(call.Repeat, 1)
				}
			}
		}
		count += held
	}
	return count
}

func isResource(t types.Type) bool {
	return slices.ContainsFunc(slices.Collect(types.NewMethodSet(t).Methods()),
		func(m *types.Selection) bool { return releaseName.MatchString(m.Obj().Name()) })
}

// includes reports whether one of some calls is that of a method with a property.
func (t Test) includes(calls []program.Call, holds func(method) bool) bool {
	return slices.ContainsFunc(calls, func(c program.Call) bool {
		m, ok := t.methods[c.Operation]
		return ok && holds(m)
	})
}

// MayWait reports whether a call of a program may wait by design: for a timer, or because the value has been closed.
func (t Test) MayWait(p program.Program) bool {
	return t.includes(p.Calls(), func(m method) bool { return m.does(sleeps) }) ||
		t.includes(slices.Concat(p.Beside...), method.isClosing)
}

// ClosingFirst returns a program that closes the value before its concurrent calls, if it does so after them.
func (t Test) ClosingFirst(p program.Program) (_ program.Program, ok bool) {
	at := slices.IndexFunc(p.After, func(c program.Call) bool { return t.methods[c.Operation].isClosing() })
	if at < 0 {
		return p, false
	}
	p.Before, p.After = append(slices.Clip(p.Before), p.After[at]), p.After[:at]
	return p, true
}

// Doubt returns why the failure of a program of the test may be no bug, or "". Only a data race has accesses.
func (t Test) Doubt(kind program.Kind, p program.Program, accesses []Access) string {
	allLock := t.ownsMutex && !t.includes(t.racingCalls(p, accesses), func(m method) bool { return !m.does(locks) })
	switch {
	case len(p.Beside) > 1 && t.promise < implied && !(allLock && kind == program.Race):
		return "no comment or test says that " + t.Type + " is safe for concurrent use, and it has few locks of its own"
	case kind == program.Race:
		return t.doubtRace(p, accesses)
	case t.Type == packageName:
		return "the variables of the package keep their values, so the calls of an earlier run may be the cause"
	case kind == program.Hang, kind == program.Leak:
		return t.doubtWait(kind, p)
	case (kind == program.WrongResult || kind == program.WrongState) &&
		t.includes(slices.Concat(p.Beside...), func(m method) bool { return measureName.MatchString(m.Name()) }):
		return "a size or a statistic is often allowed to be inexact while other calls run"
	}
	return ""
}

// racingCalls returns the calls that make the accesses of a data race, or all concurrent ones if that is not known.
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

func (t Test) doubtRace(p program.Program, accesses []Access) string {
	racing := t.racingCalls(p, accesses)
	switch {
	case len(p.Beside) < 2 || t.promise == stated:
	case every(racing, func(c program.Call) bool { return t.methods[c.Operation].isConstructor() }):
	case !t.includes(racing, func(m method) bool { return m.does(guards | joins) }):
		return "none of these methods takes a lock, and no comment or test says that they may run concurrently"
	case t.Type == packageName && every(accesses, func(a Access) bool { return a.protection == unprotected }):
		return "neither access holds a lock, so these functions may be meant for setup"
	}
	return ""
}

// doubtWait judges a call or a goroutine that never ends.
func (t Test) doubtWait(kind program.Kind, p program.Program) string {
	isRepeated := slices.ContainsFunc(p.Before, func(c program.Call) bool { return c.Repeat > 1 })
	takesTime := func(m method) bool { return m.does(sleeps) || takesFunction(m) }
	switch {
	case t.hasStream, t.includes(p.Calls(), returnsStream):
		return "the type has or returns a channel, and the program receives nothing from it"
	case kind == program.Leak && t.includes(p.Before, func(m method) bool { return m.role == serving }):
		return "the program may stop the loop before its goroutine has begun"
	case kind == program.Leak && t.includes(p.Calls(), method.isDrained):
		return "the goroutines that receive from the returned channels may be the ones that are left"
	case kind == program.Leak:
	case t.includes(p.Calls(), takesOwnType):
		return "the value is an argument of its own method"
	case t.countUnreleased(p) > 1:
		return "the program acquires resources that it does not release, and a call may wait for those"
	case p.Crowd(), isRepeated && t.includes(slices.Concat(p.Beside...), takesTime):
		return "it needs many calls, so the last one may only wait long for its turn"
	}
	return ""
}
