package typetest

import (
	"go/ast"
	"go/types"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/findings/account"
)

// safeWords matches the phrases with which doc comments speak of concurrent use.
const safeWords = `((thread|goroutine|concurren\w+)[- ]?safe|` +
	`(safe|safely|used|called|intended|designed)( \w+){0,5} (concurrent|simultaneous|(multiple|several) go))`

// These patterns match doc comments that promise concurrent use, deny it, restrict when a method may be called, say
// that a result shares memory with its source, or allow only a single producer or consumer.
var (
	promisingDoc = regexp.MustCompile(`(?i)` + safeWords)
	denyingDoc   = regexp.MustCompile(
		`(?i)(\bnot|n't|\bnon|never|cannot)[- *_]+(\w+ ){0,2}` + safeWords + `|unsafe for`)
	restrictedDoc = regexp.MustCompile(`(?i)` +
		`(must|should|may|can) (only )?be (called|set|used) (only )?(before|prior|from|by|after all)|` +
		`(must|should) not (\w+ ){1,6}(while|concurrently|after)|(must|should) (hold|be held|be locked)|` +
		`(single|same) (consumer |producer )?goroutine|(do not|don't) call|only (call|use) (this|it)|` +
		`concurrently (\w+ ){1,8}(unpredictable|undefined)`)
	aliasDoc     = regexp.MustCompile(`(?i)underlying|internal|alias|synchroni|valid (only )?until|no(t a)? copy`)
	exclusiveDoc = regexp.MustCompile(`(?i)single[- ](producer|consumer|reader|writer)`)
)

// allowsConcurrentUse reports whether some part of a doc comment allows concurrent use, even if another part restricts
// it.
func allowsConcurrentUse(doc string) bool {
	return promisingDoc.MatchString(denyingDoc.ReplaceAllString(doc, "."))
}

// restrictsUse reports whether the comment of a method limits when it may be called.
func restrictsUse(doc string) bool {
	return (denyingDoc.MatchString(doc) || restrictedDoc.MatchString(doc)) && !allowsConcurrentUse(doc)
}

// docOf returns the comment of a type or a method in one line.
func (p *Package) docOf(object types.Object) string {
	var doc *ast.CommentGroup
	for _, file := range p.ownFiles {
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

// docOfMethod returns the doc comment of a method. If there is none, it returns the comments of the methods with the
// same name in the package's interfaces.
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

// promise says how strong the evidence is that a type is meant for concurrent use.
type promise int

const (
	noPromise promise = iota
	denied            // some methods synchronize, but the type's comment denies concurrent use
	disputed          // implied by the type's code, but denied by its comment
	possible          // some methods synchronize, perhaps only with the type's own goroutines
	implied           // at least half of the methods that use mutable state synchronize
	stated            // the type's comment says so, or tests use the type concurrently
)

// promise judges from its comments, code and tests whether the subject, a type that gets a generated test, is meant for
// concurrent use.
func (s *subject) promise() promise {
	var concurrent, guarded, synchronized int
	doc, isTested := s.docOf(s.object), false
	methods := slices.DeleteFunc(slices.Clone(s.methods), func(m method) bool {
		return !m.isConcurrent() || m.misuseReason == account.Setter // A Setter may be meant only for setup.
	})
	state := fields{}
	for _, m := range methods {
		maps.Copy(state, m.writes)
	}
	for _, m := range methods {
		if m.does(synchronizes) || m.touches.intersects(state) { // The other methods need no lock.
			concurrent++
		}
		isTested = isTested || m.isTestedConcurrently() && m.does(synchronizes)
		if m.does(guards) { // The method uses a lock or an atomic variable.
			guarded++
		}
		if m.does(synchronizes) {
			synchronized++
		}
	}
	isImplied := s.ownsSynchronization() && (2*guarded >= concurrent || synchronized == concurrent)
	isDenied := denyingDoc.MatchString(doc) || exclusiveDoc.MatchString(doc)
	switch {
	case s.isPackage(): // the test calls the functions of a package, not the methods of a type
		return implied
	case allowsConcurrentUse(doc) && len(s.methods) > 0, isTested && !isDenied,
		every(methods, method.isHandler) && !isDenied:
		return stated
	case synchronized == 0, !s.isExposed() && !isTested:
		return noPromise
	case isDenied && isImplied:
		return disputed
	case isDenied:
		return denied
	case isImplied:
		return implied
	}
	return possible
}

// isExposed reports whether other packages can get a value of the type. Otherwise its few callers may follow rules that
// no comment states.
func (s *subject) isExposed() bool {
	return s.object.Exported() || slices.ContainsFunc(s.functions, func(f *ast.FuncDecl) bool {
		function, _ := s.info.Defs[f.Name].(*types.Func)
		return f.Name.IsExported() && !s.isInTest(f.Pos()) && s.mayReturn(function, s.object, maxCallDepth)
	})
}

// ownsSynchronization reports false for a type such as an iterator or a transaction: it has no lock or channel, but
// uses the locks or channels of an exported type to which it points.
func (s *subject) ownsSynchronization() bool {
	borrows := false
	for _, field := range fieldsOf(namedOf(s.object.Type())) {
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
