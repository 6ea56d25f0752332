package typetest

import (
	"go/ast"
	"go/token"
	"go/types"
	"maps"
	"regexp"
	"slices"

	"golang.org/x/tools/go/types/typeutil"
)

// action is a set of things that code may do.
type action uint

const (
	guards       action = 1 << iota // uses a lock, an atomic variable or the like
	signals                         // uses a channel or a WaitGroup
	selects                         // has a select statement
	joins                           // waits for a WaitGroup
	spawns                          // starts a goroutine
	sleeps                          // waits for a timer
	ticks                           // starts a ticker or a timer
	sweeps                          // synchronizes once for each of several parts, such as shards
	storesGlobal                    // stores something in a variable of the package
	locks                           // locks a mutex
	unlocks                         // unlocks a mutex
	blocks                          // may wait for something other than a mutex, or returns with a mutex locked
	resultVaries                    // has a result that depends on the scheduler by design, as TryLock does
	createsFiles                    // creates files
	measures                        // reads the clock, or compares times
	reflects                        // asks for the type of a value
	awaits                          // waits for a channel, a Cond or a WaitGroup
	closes                          // closes a channel
	escapes                         // panics, or calls code that may end the process

	synchronizes = guards | signals
)

// fields is a set of struct fields or of variables. It does not distinguish the same field in different values of a
// type.
type fields map[*types.Var]bool

// intersects reports whether two sets have an element in common.
func (f fields) intersects(other fields) bool {
	for field := range f {
		if other[field] {
			return true
		}
	}
	return false
}

// effects is what a function may do, as far as the source of its package shows.
type effects struct {
	actions         action
	touches, writes fields // the struct fields that it uses at all, and the fields that it changes
	// The fields that it changes and changes back, and the fields that it checks to return early.
	undone, tests   fields
	uses, assigns   fields              // the package-level variables that it uses, and the variables that it assigns
	writtenNames    map[*ast.Ident]bool // where the function itself writes or assigns
	calls, repeated []*ast.FuncDecl     // its callees; repeated has the callees in loops over elements
}

func newEffects() effects {
	return effects{
		touches: fields{}, writes: fields{}, uses: fields{}, assigns: fields{}, writtenNames: map[*ast.Ident]bool{},
		undone: fields{}, tests: fields{},
	}
}

func (e effects) does(a action) bool { return e.actions&a != 0 }

// effectsOf returns the effects of some functions and of all that they call, except in new goroutines.
func (p *Package) effectsOf(roots ...*ast.FuncDecl) effects {
	e := p.sumEffects(roots)
	if p.sumEffects(e.repeated).does(synchronizes) {
		e.actions |= sweeps
	}
	return e
}

func (p *Package) sumEffects(roots []*ast.FuncDecl) effects {
	sum, seen := newEffects(), map[*ast.FuncDecl]bool{nil: true}
	for queue := slices.Clone(roots); len(queue) > 0; queue = queue[1:] {
		if seen[queue[0]] {
			continue
		}
		seen[queue[0]] = true
		e := p.directEffects(queue[0])
		sum.actions, sum.repeated = sum.actions|e.actions, append(sum.repeated, e.repeated...)
		maps.Copy(sum.touches, e.touches)
		maps.Copy(sum.writes, e.writes)
		maps.Copy(sum.uses, e.uses)
		maps.Copy(sum.undone, e.undone)
		maps.Copy(sum.tests, e.tests)
		maps.Copy(sum.assigns, e.assigns)
		queue = append(queue, e.calls...)
	}
	return sum
}

func (p *Package) directEffects(f *ast.FuncDecl) effects {
	if e, ok := p.effects[f]; ok {
		return e
	}
	e := newEffects()
	ast.PreorderStack(f.Body, nil, func(n ast.Node, stack []ast.Node) bool {
		switch n := n.(type) {
		case *ast.GoStmt:
			e.actions |= spawns
			return false
		case *ast.SelectStmt:
			e.actions |= selects
		case *ast.SendStmt:
			e.actions |= channelAction(n, stack)
		case *ast.RangeStmt:
			if _, isChannel := p.typeOf(n.X).Underlying().(*types.Chan); isChannel {
				e.actions |= blocks | awaits
			}
		case *ast.UnaryExpr:
			if n.Op == token.ARROW {
				e.actions |= channelAction(n, stack)
			}
		case *ast.Ident:
			if v, ok := p.info.Uses[n].(*types.Var); ok && v.IsField() {
				e.touches[v.Origin()] = true
			} else if ok && v.Parent() == p.types.Scope() {
				e.uses[v] = true
			}
		case *ast.IncDecStmt:
			p.noteWrite(&e, n.X)
		case *ast.AssignStmt:
			for _, target := range n.Lhs {
				if !p.isDerived(f, p.rootOf(target)) {
					p.noteWrite(&e, target)
				}
			}
		case *ast.CallExpr:
			p.noteCall(&e, n, slices.ContainsFunc(stack, isIteration))
		}
		return true
	})
	if e.does(locks) && !e.does(unlocks) {
		e.actions |= blocks
	}
	e.undone, e.tests = p.undoneIn(f), p.testedIn(f)
	p.effects[f] = e
	return e
}

// channelAction returns the action of a send or a receive. A send or receive that is a case of a select with a default
// does not block.
func channelAction(n ast.Node, stack []ast.Node) action {
	isDefault := func(s ast.Stmt) bool { return s.(*ast.CommClause).Comm == nil }
	for i, outer := range stack {
		if c, ok := outer.(*ast.CommClause); ok && n.Pos() < c.Colon &&
			slices.ContainsFunc(stack[i-1].(*ast.BlockStmt).List, isDefault) {
			return signals
		}
	}
	return signals | blocks | awaits
}

// isDerived reports whether o is a local variable of the method f, and has the type of f's receiver. An example is the
// copy that a logger's With method returns. Writes to such a variable do not change the receiver.
func (p *Package) isDerived(f *ast.FuncDecl, o types.Object) bool {
	if f.Recv == nil || f.Type.Results == nil || o == nil || !contains(f.Body, o.Pos()) {
		return false
	}
	receiver := namedOf(p.typeOf(f.Recv.List[0].Type))
	return receiver != nil && isInstanceOf(o.Type(), receiver.Obj())
}

// isIteration reports whether a node is a loop over elements, and not a loop that retries or waits.
func isIteration(n ast.Node) bool {
	loop, isFor := n.(*ast.ForStmt)
	return is[*ast.RangeStmt](n) || isFor && loop.Post != nil
}

// noteWrite records in e that target is changed. A change of an element counts as a change of its field or variable.
func (p *Package) noteWrite(e *effects, target ast.Expr) {
	switch x := ast.Unparen(target).(type) {
	case *ast.IndexExpr:
		p.noteWrite(e, x.X)
	case *ast.StarExpr:
		p.noteWrite(e, x.X)
	case *ast.UnaryExpr:
		p.noteWrite(e, x.X)
	case *ast.SelectorExpr:
		_, isVariable := x.X.(*ast.Ident)
		_, isCopy := p.typeOf(x.X).Underlying().(*types.Struct)
		if v, ok := p.info.Uses[x.Sel].(*types.Var); ok && v.IsField() && (!isVariable || !isCopy) {
			e.writes[v.Origin()], e.writtenNames[x.Sel] = true, true
		}
	case *ast.Ident:
		if v, ok := p.info.Uses[x].(*types.Var); ok && v.Parent() == p.types.Scope() {
			e.assigns[v], e.writtenNames[x] = true, true
			switch v.Type().Underlying().(type) {
			case *types.Map, *types.Pointer:
				e.actions |= storesGlobal
			}
		}
	}
}

// changingName matches the functions of other packages that probably change their receiver or first argument.
var changingName = regexp.MustCompile(
	`^(Add|Clear|CompareAnd|Dec|Delete|Inc|Init|Insert|LoadOr|Move|Pop|Push|Put|Remove|Reset|Set|Store|Swap|Write)`)

func (p *Package) noteCall(e *effects, call *ast.CallExpr, isRepeated bool) {
	switch callee := typeutil.Callee(p.info, call).(type) {
	case *types.Builtin:
		if slices.Contains([]string{"close", "delete", "clear", "copy"}, callee.Name()) && len(call.Args) > 0 {
			p.noteWrite(e, call.Args[0])
		}
		if callee.Name() == "close" {
			e.actions |= signals | closes
		} else if callee.Name() == "panic" {
			e.actions |= escapes
		}
	case *types.Var:
		e.actions |= escapes
	case *types.Func:
		if p.declarations[callee.Origin()] == nil && p.mayExit(callee) {
			e.actions |= escapes
		}
		if callee.Pkg() == p.types {
			bodies := p.bodiesOf(callee)
			e.calls = append(e.calls, bodies...)
			if isRepeated {
				e.repeated = append(e.repeated, bodies...)
			}
			return
		}
		a := actionOf(callee)
		e.actions |= a
		if isRepeated && a&synchronizes != 0 || callee.FullName() == "(*sync.Map).Range" {
			e.actions |= sweeps
		}
		switch selector, ok := call.Fun.(*ast.SelectorExpr); {
		case !ok || !changingName.MatchString(callee.Name()) || callee.FullName() == "(*sync.Pool).Put":
		case callee.Signature().Recv() != nil:
			p.noteWrite(e, selector.X)
		case len(call.Args) > 0:
			p.noteWrite(e, call.Args[0])
		}
	}
}

// mayExit guesses whether a function whose source is not known may end the process.
func (p *Package) mayExit(f *types.Func) bool {
	return f.Pkg() != nil && (f.Pkg() == p.types || !isStandard(f.Pkg().Path()) ||
		slices.Contains([]string{"os", "syscall", "log", "runtime", "testing"}, f.Pkg().Path()))
}

// bodiesOf returns the declaration of a function. For a method of an interface, it returns all methods of that name.
func (p *Package) bodiesOf(function *types.Func) (bodies []*ast.FuncDecl) {
	if f := p.declarations[function.Origin()]; f != nil {
		return []*ast.FuncDecl{f}
	}
	for _, f := range p.functions {
		if f.Recv != nil && f.Name.Name == function.Name() && function.Pkg() == p.types && !p.isInTest(f.Pos()) {
			bodies = append(bodies, f)
		}
	}
	return bodies
}

// actionOf guesses what a function of another package does.
func actionOf(f *types.Func) action {
	switch f.FullName() {
	case "(*sync.WaitGroup).Wait":
		return signals | joins | awaits
	case "(*sync.WaitGroup).Go":
		return signals | spawns
	case "(*sync.WaitGroup).Add", "(*sync.WaitGroup).Done":
		return signals
	case "(*sync.Pool).Get", "(*sync.Pool).Put", "(error).Error":
		return 0
	case "time.NewTicker", "time.Tick":
		return ticks
	case "time.Now", "time.Since", "time.Until", "(time.Time).After", "(time.Time).Before":
		return measures
	case "reflect.TypeOf", "reflect.ValueOf":
		return reflects
	case "time.AfterFunc":
		return spawns | ticks
	case "context.AfterFunc":
		return spawns
	case "time.Sleep", "time.After", "time.NewTimer":
		return sleeps
	case "(*sync.Mutex).Lock", "(*sync.RWMutex).Lock", "(*sync.RWMutex).RLock", "(sync.Locker).Lock":
		return guards | locks
	case "(*sync.Mutex).Unlock", "(*sync.RWMutex).Unlock", "(*sync.RWMutex).RUnlock", "(sync.Locker).Unlock":
		return guards | unlocks
	case "(*sync.Mutex).TryLock", "(*sync.RWMutex).TryLock", "(*sync.RWMutex).TryRLock":
		return guards | resultVaries
	case "(*sync.Cond).Wait":
		return guards | blocks | awaits
	case "os.Create", "os.OpenFile", "os.Mkdir", "os.MkdirAll", "os.WriteFile", "io/ioutil.WriteFile":
		return createsFiles
	}
	switch receiver := f.Signature().Recv(); {
	case isSyncPackage(f.Pkg()):
		return guards
	case slices.Contains([]string{"io", "bufio", "net", "net/http"}, f.Pkg().Path()):
		return blocks
	case receiver == nil || isStandard(f.Pkg().Path()): // A logger or a file guards only itself.
	case f.Name() == "Wait" && hasSyncField(receiver.Type(), maxFieldDepth):
		return signals | joins
	case hasSyncField(receiver.Type(), maxFieldDepth):
		return guards | blocks
	}
	return 0
}

func isSyncPackage(p *types.Package) bool {
	return p != nil && (p.Name() == "sync" || p.Name() == "atomic")
}

// maxFieldDepth is how many levels of nested types hasSyncField inspects.
const maxFieldDepth = 3

func hasSyncField(t types.Type, depth int) bool {
	named := namedOf(t)
	if named == nil || depth == 0 {
		return false
	}
	return isSyncPackage(named.Obj().Pkg()) ||
		hasField(named, func(field *types.Var) bool { return hasSyncField(field.Type(), depth-1) })
}

// namedOf returns T for the types T and *T, or nil if T has no name.
func namedOf(t types.Type) *types.Named {
	if pointer, ok := types.Unalias(t).(*types.Pointer); ok {
		t = pointer.Elem()
	}
	named, _ := types.Unalias(t).(*types.Named)
	return named
}

func isInstanceOf(t types.Type, name *types.TypeName) bool {
	named := namedOf(t)
	return named != nil && named.Obj() == name
}

// maxCallDepth is how many levels of calls mayYieldType and mayReturn follow.
const maxCallDepth = 4

// mayYieldType reports whether the first value of an expression may have the named type, directly or behind an
// interface.
func (p *Package) mayYieldType(e ast.Expr, name *types.TypeName, depth int) bool {
	t := p.typeOf(e)
	if tuple, ok := t.(*types.Tuple); ok && tuple.Len() > 0 {
		t = tuple.At(0).Type()
	}
	call, isCall := e.(*ast.CallExpr)
	if !isCall || !types.IsInterface(t) || depth == 0 || isInstanceOf(t, name) {
		return isInstanceOf(t, name)
	}
	if p.info.Types[call.Fun].IsType() && len(call.Args) == 1 {
		return p.mayYieldType(call.Args[0], name, depth)
	}
	callee := typeutil.StaticCallee(p.info, call)
	return callee != nil && p.mayReturn(callee, name, depth-1)
}

// mayReturn reports whether the first result of a function may have the named type.
func (p *Package) mayReturn(function *types.Func, name *types.TypeName, depth int) bool {
	f := p.declarations[function.Origin()]
	if f == nil {
		return false
	}
	for n := range ast.Preorder(f.Body) {
		if r, ok := n.(*ast.ReturnStmt); ok && len(r.Results) > 0 && p.mayYieldType(r.Results[0], name, depth) {
			return true
		}
	}
	return false
}

// effectsIn returns the effects of the functions that some code calls.
func (p *Package) effectsIn(code ast.Node) effects {
	var called []*ast.FuncDecl
	for n := range ast.Preorder(code) {
		if call, ok := n.(*ast.CallExpr); ok {
			if callee := typeutil.StaticCallee(p.info, call); callee != nil {
				called = append(called, p.declarations[callee.Origin()])
			}
		}
	}
	return p.effectsOf(called...)
}

// usesTime returns the actions on clocks and timers that the package has outside of its tests.
func (p *Package) usesTime() (all action) {
	for name, object := range p.info.Uses {
		if f, ok := object.(*types.Func); ok && f.Pkg() != nil && f.Pkg().Path() == "time" && !p.isInTest(name.Pos()) {
			all |= actionOf(f)
		}
	}
	return all
}
