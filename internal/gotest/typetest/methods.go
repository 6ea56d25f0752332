package typetest

import (
	"cmp"
	"go/ast"
	"go/types"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// role says when programs call a method.
type role int

const (
	anyTime     role = iota
	starting         // before the other calls
	restarting       // before the other calls, and once beside them
	serving          // in a goroutine of its own, before the other calls
	closing          // once, as the last call of a goroutine
	closingSafe      // the same, by two goroutines
	joining          // after the other calls
	configuring      // only as the test that has constructed the value does
	forbidden        // never, because its caller locks
	fatal            // never, because it ends the process
)

// method is a method with what is known about its use.
type method struct {
	*types.Func
	effects
	doc    string
	tested []testCall
	role   role
}

func (m method) isTestedConcurrently() bool {
	return slices.ContainsFunc(m.tested, func(c testCall) bool { return c.isConcurrent })
}

func (m method) isConcurrent() bool {
	return m.role == anyTime || m.role == restarting || m.isClosing()
}

func (m method) isClosing() bool { return m.role == closing || m.role == closingSafe }

func (m method) isFatal() bool { return fatalName.MatchString(m.Name()) }

// does reports whether any method has one of some actions.
func (s *subject) does(a action) bool {
	return slices.ContainsFunc(s.methods, func(m method) bool { return m.does(a) })
}

var (
	// formatName matches methods whose callers treat them in their own way.
	formatName  = regexp.MustCompile(`^(GoString|Format|Unmarshal.*|GobDecode)$`)
	printName   = regexp.MustCompile(`^(String|Error|Marshal(JSON|Text))$`)
	unsafeName  = regexp.MustCompile(`Unsafe|...(Locked|Unlocked|NoLock|WithoutLock)$|^(Try)?R?(Lock|Unlock)$`)
	fatalName   = regexp.MustCompile(`^(Fatal|Panic)(f|ln|w|Fn)?$|^Exit$`)
	setupName   = regexp.MustCompile(`^(Init|Setup|Configure)`)
	startName   = regexp.MustCompile(`^(Start|Open)$`)
	serveName   = regexp.MustCompile(`^(Start|Run|Serve|Listen|Loop)`)
	closeName   = regexp.MustCompile(`^(Close|Stop|Shut[dD]own|Quit|Destroy|Finish)((And)?Wait|Now|WithError)?$`)
	joinName    = regexp.MustCompile(`^Wait`)
	measureName = regexp.MustCompile(`Stat(s|istics)?$|Metric|Count|Len|Size|Rate|Snapshot|Empty|Full|String`)
)

// methodsOf returns the exported methods of a type, with their roles. If it has none, it returns the others.
func (s *subject) methodsOf(t *types.Named) (methods []method) {
	all := append(slices.Collect(t.Methods()), promoted(t)...)
	if u, ok := t.Underlying().(*types.Interface); ok {
		all = slices.Collect(u.Methods())
	}
	hasExported, tested := slices.ContainsFunc(all, (*types.Func).Exported), s.usage.callsOn(s.Package, t.Obj())
	for _, f := range all {
		m := method{Func: f, effects: s.effectsOf(s.bodiesOf(f)...), doc: s.docOfMethod(f)}
		m.tested = slices.DeleteFunc(slices.Clone(tested), func(c testCall) bool { return c.method.Name() != f.Name() })
		isCallable := f.Exported() || !hasExported && !t.Obj().Exported()
		if isCallable && !s.isInTest(f.Pos()) && !formatName.MatchString(f.Name()) &&
			(!printName.MatchString(f.Name()) || m.does(guards)) {
			methods = append(methods, m)
		}
	}
	for i, m := range methods {
		methods[i].role = s.roleOf(m, methods)
	}
	return methods
}

// promoted returns the methods of embedded fields whose types are in the same package. Those of others, such as Lock of
// a sync.Mutex, are seldom meant for callers.
func promoted(t *types.Named) (methods []*types.Func) {
	for selection := range types.NewMethodSet(types.NewPointer(t)).Methods() {
		f, ok := selection.Obj().(*types.Func)
		if ok && len(selection.Index()) > 1 && f.Pkg() == t.Obj().Pkg() {
			methods = append(methods, f)
		}
	}
	slices.SortFunc(methods, func(a, b *types.Func) int { return cmp.Compare(a.Pos(), b.Pos()) })
	return methods
}

func every[T any](list []T, holds func(T) bool) bool {
	return len(list) > 0 && !slices.ContainsFunc(list, func(v T) bool { return !holds(v) })
}

// roleOf decides when a method is called, given all methods of its type.
func (s *subject) roleOf(m method, all []method) role {
	name, isRestricted := m.Name(), restricts(m.doc)
	isSynchronized := slices.ContainsFunc(all, func(m method) bool { return m.does(synchronizes) })
	switch {
	case m.isFatal():
		return fatal
	case serveName.MatchString(name) && slices.ContainsFunc(m.tested, func(c testCall) bool { return c.isDetached }),
		serveName.MatchString(name) && m.does(selects) &&
			every(m.tested, func(c testCall) bool { return c.isConcurrent }):
		return serving
	case name == "Open" && m.Signature().Results().Len() > 1: // It opens something else, such as a stream.
		return anyTime
	case startName.MatchString(name) && !isRestricted && (m.does(guards) || m.does(signals) && len(m.tested) == 0):
		return restarting
	case startName.MatchString(name):
		return starting
	case closeName.MatchString(name) && isRestricted:
		return joining
	case closeName.MatchString(name) && (m.does(guards|selects) || s.isIdempotent(m)):
		return closingSafe
	case closeName.MatchString(name), stopsBackground(m, all):
		return closing
	case joinName.MatchString(name) && m.does(joins) &&
		(len(m.tested) > 0 && !m.isTestedConcurrently() || slices.ContainsFunc(all, takesTask)):
		return joining
	case !isSynchronized:
		return anyTime
	case unsafeName.MatchString(name) && len(all) > 2:
		return forbidden
	case isRestricted, s.isSetter(m, all):
		return configuring
	}
	return anyTime
}

// isIdempotent reports whether a method begins by testing a field that it changes, and so expects a second call.
func (s *subject) isIdempotent(m method) bool {
	for _, f := range s.bodiesOf(m.Func) {
		if len(f.Body.List) == 0 {
			continue
		}
		first, ok := f.Body.List[0].(*ast.IfStmt)
		if !ok {
			continue
		}
		for n := range ast.Preorder(first.Cond) {
			name, _ := n.(*ast.Ident)
			if v, ok := s.info.Uses[name].(*types.Var); ok && m.writes[v.Origin()] {
				return true
			}
		}
	}
	return false
}

// stopsBackground reports whether a method such as StopJanitor is the only way to end the goroutines of its type.
func stopsBackground(m method, all []method) bool {
	return strings.HasPrefix(m.Name(), "Stop") && m.does(signals) && m.Signature().Params().Len() == 0 &&
		!slices.ContainsFunc(all, func(other method) bool { return closeName.MatchString(other.Name()) })
}

// takesTask reports whether a method adds a function to a group. Like a WaitGroup, a group forbids that during Wait.
func takesTask(m method) bool { return m.does(signals|guards) && takesFunction(m) }

func takesFunction(m method) bool {
	return slices.ContainsFunc(slices.Collect(m.Signature().Params().Variables()), func(v *types.Var) bool {
		t := v.Type()
		if several, ok := t.(*types.Slice); ok {
			t = several.Elem()
		}
		_, ok := t.Underlying().(*types.Signature)
		return ok
	})
}

// isSetter reports whether a method changes the configuration, which needs no lock before the value is shared. One that
// changes what synchronized methods change, too, has more probably forgotten its lock.
func (s *subject) isSetter(m method, all []method) bool {
	if m.does(synchronizes) || m.isTestedConcurrently() || promises(m.doc) {
		return false
	}
	state := fields{}
	for _, other := range all {
		if other.does(synchronizes) {
			maps.Copy(state, other.writes)
		}
	}
	return setupName.MatchString(m.Name()) || strings.HasPrefix(m.Name(), "With") && takesFunction(m) ||
		len(m.writes) > 0 && (!m.writes.meets(state) || every(m.tested, s.usage.isFirstCall))
}

// pair is two methods that programs should call at the same time.
type pair struct {
	a, b string
	rank int // higher ranks come first
}

const maxPairs, topRank = 24, 5

// pairsOf returns the most promising pairs of methods that no test calls concurrently.
func pairsOf(methods []method) (pairs []pair) {
	for i, a := range methods {
		if a.role == anyTime && a.does(shares) && len(a.writes) > 0 { // It may write under a read lock.
			pairs = append(pairs, pair{a.Name(), a.Name(), topRank})
		}
		for _, b := range methods[:i] {
			rank := rankOf(a, b)
			if rank > 0 && a.isConcurrent() && b.isConcurrent() && !areTestedTogether(a, b) {
				pairs = append(pairs, pair{a.Name(), b.Name(), rank})
			}
		}
	}
	slices.SortStableFunc(pairs, func(a, b pair) int { return cmp.Compare(b.rank, a.rank) })
	return pairs[:min(len(pairs), maxPairs)]
}

func rankOf(a, b method) int {
	conflicts := a.writes.meets(b.touches) || b.writes.meets(a.touches)
	switch {
	case conflicts && a.does(guards) != b.does(guards):
		return topRank
	case a.isClosing() || b.isClosing():
		return 4
	case conflicts && min(len(a.writes), len(b.writes)) == 0:
		return 3
	case conflicts:
		return 2
	case a.does(synchronizes) && b.does(synchronizes) && a.touches.meets(b.touches):
		return 1
	}
	return 0
}

func areTestedTogether(a, b method) bool {
	return slices.ContainsFunc(a.tested, func(x testCall) bool {
		return x.isConcurrent &&
			slices.ContainsFunc(b.tested, func(y testCall) bool { return y.isConcurrent && x.test == y.test })
	})
}
