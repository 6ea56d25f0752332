package vet

import (
	"go/ast"
	"slices"
	"strings"
)

// A Symptom is a way in which a test has failed.
type Symptom int

// The symptoms that a finding can explain.
const (
	Divergence   Symptom = iota // two runs with the same seed differ
	NoTask                      // a goroutine that is not a task has called the Env
	RealDeadline                // a task has waited under a deadline of the machine's clock
)

// Hints returns the findings of [Quick], the check without type information, that can cause a symptom, in the code that
// a test function reaches.
func Hints(folder, test string, symptom Symptom) []Finding {
	return slices.DeleteFunc(quickFindings(folder, test), func(f Finding) bool { return !f.violation.causes(symptom) })
}

func (v violation) causes(symptom Symptom) bool {
	switch symptom {
	case NoTask:
		return v.why == reasonScheduler || v.what == "time.AfterFunc"
	case RealDeadline:
		return v.what == clientTimeout || v.why == reasonCancel && !strings.HasPrefix(v.what, "context.WithCancel")
	default:
		return true
	}
}

// code is a part of a file.
type code struct {
	file untypedFile
	ast.Node
}

// namesOf returns the name of a declared function, or the names of the declared variables that may hold functions.
func namesOf(d ast.Decl) (names []*ast.Ident) {
	switch d := d.(type) {
	case *ast.FuncDecl:
		return []*ast.Ident{d.Name}
	case *ast.GenDecl:
		for _, spec := range d.Specs {
			if value, ok := spec.(*ast.ValueSpec); ok && slices.ContainsFunc(value.Values, holdsFunctions) {
				names = append(names, value.Names...)
			}
		}
	}
	return names
}

// holdsFunctions reports whether the value of a variable may be a function, or a table of functions.
func holdsFunctions(value ast.Expr) bool {
	_, isCall := value.(*ast.CallExpr)
	return !isCall
}

// reachedFrom returns the roots, and all functions, methods and variables of the files that the roots refer to by name,
// directly or indirectly.
func reachedFrom(roots []code, files []untypedFile) []code {
	declared := map[string][]code{}
	for _, f := range files {
		for _, d := range f.Decls {
			for _, name := range namesOf(d) {
				declared[name.Name] = append(declared[name.Name], code{f, d})
			}
		}
	}
	for i := 0; i < len(roots); i++ {
		ast.Inspect(roots[i].Node, func(n ast.Node) bool {
			if name, ok := n.(*ast.Ident); ok {
				roots = append(roots, declared[name.Name]...)
				delete(declared, name.Name)
			}
			return roots[i].file.importedAs(n) == ""
		})
	}
	return roots
}
