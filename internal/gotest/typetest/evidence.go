package typetest

import (
	"go/ast"
	"go/types"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/program"
)

const safeWords = `((thread|goroutine|concurren\w+)[- ]?safe|` +
	`(safe|safely|used|called|intended|designed)( \w+){0,5} (concurrent|simultaneous|(multiple|several) go))`

var (
	promisingDoc = regexp.MustCompile(`(?i)` + safeWords)
	denyingDoc   = regexp.MustCompile(
		`(?i)(\bnot|n't|\bnon|never|cannot)[- *_]+(\w+ ){0,2}` + safeWords + `|unsafe for`)
	restrictedDoc = regexp.MustCompile(`(?i)` +
		`(must|should|may|can) (only )?be (called|set|used) (only )?(before|prior|from|by|after all)|` +
		`(must|should) not (\w+ ){1,6}(while|concurrently|after)|(must|should) (hold|be held|be locked)|` +
		`(single|same) (consumer |producer )?goroutine|(do not|don't) call|only (call|use) (this|it)`)
	exclusiveDoc = regexp.MustCompile(`(?i)single[- ](producer|consumer|reader|writer)`)
)

// promises reports whether a comment allows concurrent use.
func promises(doc string) bool { return promisingDoc.MatchString(doc) && !denyingDoc.MatchString(doc) }

// restricts reports whether the comment of a method limits when it may be called.
func restricts(doc string) bool {
	return denyingDoc.MatchString(doc) || restrictedDoc.MatchString(doc) && !promises(doc)
}

// docOf returns the comment of a type or a method in one line.
func (p *Package) docOf(object types.Object) string {
	var doc *ast.CommentGroup
	for _, file := range p.inside {
		ast.Inspect(file, func(n ast.Node) bool {
			if n == nil || !contains(n, object.Pos()) {
				return false
			}
			switch n := n.(type) {
			case *ast.GenDecl:
				doc = n.Doc
			case *ast.TypeSpec:
				if n.Doc != nil {
					doc = n.Doc
				}
			case *ast.FuncDecl:
				doc = n.Doc
			case *ast.Field:
				doc = n.Doc
			}
			return true
		})
	}
	return strings.Join(strings.Fields(doc.Text()), " ")
}

// docOfMethod returns the comment of a method, or else those of the package's interfaces for its name.
func (p *Package) docOfMethod(f *types.Func) string {
	doc := p.docOf(f)
	if doc != "" {
		return doc
	}
	for _, name := range p.typeNames() {
		if types.IsInterface(name.Type()) {
			if declared, _, _ := types.LookupFieldOrMethod(name.Type(), false, p.types, f.Name()); declared != nil {
				doc += p.docOf(declared) + " "
			}
		}
	}
	return doc
}

// promise is how sure it is that a type is meant for concurrent use.
type promise int

const (
	noPromise promise = iota
	possible          // some methods synchronize, perhaps only with the type's own goroutines
	implied           // half of the methods do
	stated            // its comment says so, or tests use it so
)

func (s *subject) promise() promise {
	var concurrent, guarded, synchronized int
	doc, isTested := s.docOf(s.object), false
	for _, m := range s.methods {
		if !m.isConcurrent() {
			continue
		}
		concurrent++
		isTested = isTested || m.isTestedConcurrently() && m.does(synchronizes)
		if m.does(guards) {
			guarded++
		}
		if m.does(synchronizes) {
			synchronized++
		}
	}
	switch {
	case concurrent == 0, denyingDoc.MatchString(doc), exclusiveDoc.MatchString(doc),
		strings.Contains(strings.ToLower(s.object.Name()), "unsafe"):
		return noPromise
	case promises(doc), isTested:
		return stated
	case synchronized == 0, !s.isExposed():
		return noPromise
	case s.ownsSynchronization() && (2*guarded >= concurrent || synchronized == concurrent):
		return implied
	}
	return possible
}

// isExposed reports whether other packages can get a value of the type. Otherwise its few callers may follow rules that
// no comment states.
func (s *subject) isExposed() bool {
	return s.object.Exported() || slices.ContainsFunc(s.functions, func(f *ast.FuncDecl) bool {
		function, _ := s.info.Defs[f.Name].(*types.Func)
		return f.Name.IsExported() && !s.isInTest(f.Pos()) && s.returns(function, s.object, maxCallDepth)
	})
}

// ownsSynchronization reports false for a type such as an iterator or a transaction: it has no lock or channel, but
// uses those of an exported type to which it points.
func (s *subject) ownsSynchronization() bool {
	u, ok := s.object.Type().Underlying().(*types.Struct)
	if !ok {
		return true
	}
	borrows := false
	for field := range u.Fields() {
		named := namedOf(field.Type())
		if _, isChannel := field.Type().Underlying().(*types.Chan); isChannel ||
			named != nil && isSyncPackage(named.Obj().Pkg()) {
			return true
		}
		borrows = borrows || named != nil && named.Obj().Exported() && named.Obj().Pkg() == s.types &&
			!field.Embedded() && (types.IsInterface(named) || hasSyncField(named, maxFieldDepth))
	}
	return !borrows
}

// returnsStream reports whether a method returns a channel of values, or a struct with one.
func returnsStream(m method) bool {
	isStream := func(v *types.Var) bool {
		channel, ok := v.Type().Underlying().(*types.Chan)
		return ok && channel.Elem().String() != "struct{}" && (v.Exported() || !v.IsField())
	}
	if m.Func == nil {
		return false
	}
	results := slices.Collect(m.Signature().Results().Variables())
	for result := range m.Signature().Results().Variables() {
		if named := namedOf(result.Type()); named != nil {
			if u, ok := named.Underlying().(*types.Struct); ok {
				results = slices.AppendSeq(results, u.Fields())
			}
		}
	}
	return slices.ContainsFunc(results, isStream)
}

var releaseName = regexp.MustCompile(`^(Release|Return|Close|Commit|Abort|Rollback|Done)`)

// countUnreleased returns how many more calls of a program return a resource than release one.
func (t Test) countUnreleased(p program.Program) (count int) {
	for _, call := range p.Calls() {
		switch m := t.methods[call.Operation]; {
		case m.Func == nil || m.isClosing():
		case releaseName.MatchString(m.Name()):
			count--
		case m.Signature().Results().Len() > 0 && isResource(m.Signature().Results().At(0).Type()):
			count += max(call.Repeat, 1)
		}
	}
	return count
}

func isResource(t types.Type) bool {
	if several, ok := t.(*types.Slice); ok {
		t = several.Elem()
	}
	return slices.ContainsFunc(slices.Collect(types.NewMethodSet(t).Methods()),
		func(m *types.Selection) bool { return releaseName.MatchString(m.Obj().Name()) })
}

// Doubt returns why the failure of a program of the test may be no bug, or "".
func (t Test) Doubt(kind program.Kind, p program.Program) string {
	var concurrent []method
	for _, call := range slices.Concat(p.Beside...) {
		if m, ok := t.methods[call.Operation]; ok {
			concurrent = append(concurrent, m)
		}
	}
	some := func(holds func(method) bool) bool { return slices.ContainsFunc(concurrent, holds) }
	isRepeated := slices.ContainsFunc(p.Before, func(c program.Call) bool { return c.Repeat > 1 })
	switch isShared := len(p.Beside) > 1; {
	case isShared && t.promise < implied:
		return "no comment or test says that " + t.Type + " is safe for concurrent use, and it has few locks of its own"
	case isShared && kind == program.Race && t.promise < stated &&
		!some(func(m method) bool { return m.does(guards | joins) }):
		return "none of these methods takes a lock, and no comment or test says that they may run concurrently"
	case (kind == program.Hang || kind == program.Leak) &&
		slices.ContainsFunc(p.Calls(), func(c program.Call) bool { return returnsStream(t.methods[c.Operation]) }):
		return "a call returns a channel, and the program receives nothing from it"
	case kind == program.Hang && t.countUnreleased(p) > 1:
		return "the program acquires resources that it does not release, and a call may wait for those"
	case kind == program.Leak &&
		slices.ContainsFunc(p.Before, func(c program.Call) bool { return t.methods[c.Operation].role == serving }):
		return "the program may stop the loop before its goroutine has begun"
	case kind == program.Hang && (p.Crowd() || isRepeated && some(func(m method) bool { return m.does(sleeps) })):
		return "it needs many calls, so the last one may only wait long for its turn"
	case (kind == program.WrongResult || kind == program.WrongState) &&
		some(func(m method) bool { return measureName.MatchString(m.Name()) }):
		return "a size or a statistic is often allowed to be inexact while other calls run"
	}
	return ""
}
