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

// isHandler reports whether a method changes something, and net/http calls it concurrently.
func (m method) isHandler() bool {
	parameters := m.Signature().Params()
	return m.Name() == "ServeHTTP" && len(m.writes)+len(m.assigns) > 0 && parameters.Len() == 2 &&
		parameters.At(1).Type().String() == "*net/http.Request"
}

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
	case s.isLoop(m):
		return serving
	case startName.MatchString(name) && m.Signature().Results().Len() > 1: // It opens something else, such as a stream.
		return anyTime
	case startName.MatchString(name) && !isRestricted && (s.expectsRestart(m) || m.does(signals) && len(m.tested) == 0):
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
	case m.isHandler():
		return anyTime
	case !isSynchronized && slices.ContainsFunc(all, method.isHandler):
		return configuring
	case !isSynchronized:
		return anyTime
	case unsafeName.MatchString(name) && len(all) > 2:
		return forbidden
	case isRestricted, s.isSetter(m, all), s.callsSetup(m, all):
		return configuring
	}
	return anyTime
}

// isLoop reports whether a method runs until the value is closed.
func (s *subject) isLoop(m method) bool {
	isDetached := func(c testCall) bool { return c.isDetached && c.method.Name() == m.Name() }
	if !serveName.MatchString(m.Name()) {
		return m.does(selects) && m.does(sleeps|ticks) && m.Signature().Params().Len() == 0 &&
			!closeName.MatchString(m.Name()) && slices.ContainsFunc(s.usage.calls, isDetached)
	}
	// A test may also call it directly, with an argument that it refuses.
	direct := slices.DeleteFunc(slices.Clone(m.tested), func(c testCall) bool { return c.isConcurrent })
	return slices.ContainsFunc(m.tested, isDetached) || m.does(selects) && 2*len(direct) < len(m.tested)
}

// expectsRestart reports whether a method such as Start synchronizes, and not only in the functions that it starts.
func (s *subject) expectsRestart(m method) bool {
	own := newEffects()
	for _, f := range s.bodiesOf(m.Func) {
		ast.Inspect(f.Body, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncLit, *ast.GoStmt:
				return false
			case *ast.CallExpr:
				s.noteCall(&own, n, false)
			}
			return true
		})
	}
	return own.does(guards) || s.effectsOf(own.calls...).does(guards)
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
		if other.does(synchronizes) && !s.isLoop(other) { // A loop may begin by setting the defaults.
			maps.Copy(state, other.writes)
		}
	}
	return setupName.MatchString(m.Name()) || strings.HasPrefix(m.Name(), "With") && takesFunction(m) ||
		len(m.writes) > 0 && (!m.writes.meets(state) || every(m.tested, s.usage.isFirstCall))
}

// callsSetup reports whether a method takes no lock, and calls one whose comment restricts its use.
func (s *subject) callsSetup(m method, all []method) bool {
	return !m.does(locks) && slices.ContainsFunc(all, func(other method) bool {
		return every(s.bodiesOf(m.Func), func(f *ast.FuncDecl) bool {
			return slices.Contains(s.directEffects(f).calls, s.declarations[other.Origin()])
		}) && restricts(other.doc)
	})
}
