package main

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"strings"
)

// An operator is a kind of mechanical change.
type operator string

const (
	negate operator = "negate" // the condition of an if, a for, or a case of a switch without a tag
	drop   operator = "drop"   // a statement that declares nothing
)

// A mutant is one change at one place.
type mutant struct {
	operator   operator
	file       string // relative to the root of the module, with slashes
	line       int
	start, end int    // byte offsets in the file
	text       string // the first line of what is changed
}

func (m mutant) String() string {
	return fmt.Sprintf("%s:%d: %s %s", m.file, m.line, m.operator, m.text)
}

// findMutants returns every mutant of a source file.
func findMutants(file string, source []byte) ([]mutant, error) {
	positions := token.NewFileSet()
	tree, err := parser.ParseFile(positions, file, source, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	var found []mutant
	add := func(o operator, n ast.Node) {
		start, end := positions.Position(n.Pos()), positions.Position(n.End())
		text, _, _ := strings.Cut(string(source[start.Offset:end.Offset]), "\n")
		found = append(found, mutant{o, file, start.Line, start.Offset, end.Offset, text})
	}
	ast.PreorderStack(tree, nil, func(n ast.Node, stack []ast.Node) bool {
		for _, condition := range conditions(n) {
			add(negate, condition)
		}
		for _, statement := range statements(n) {
			if canDrop(statement, stack) {
				add(drop, statement)
			}
		}
		return true
	})
	return found, nil
}

// conditions returns the conditions on which a node branches.
func conditions(n ast.Node) (found []ast.Expr) {
	switch n := n.(type) {
	case *ast.IfStmt:
		return []ast.Expr{n.Cond}
	case *ast.ForStmt:
		if n.Cond != nil {
			return []ast.Expr{n.Cond}
		}
	case *ast.SwitchStmt:
		for _, clause := range n.Body.List {
			if clause, ok := clause.(*ast.CaseClause); ok && n.Tag == nil {
				found = append(found, clause.List...)
			}
		}
	}
	return found
}

// statements returns the statements of a block or a clause.
func statements(n ast.Node) []ast.Stmt {
	switch n := n.(type) {
	case *ast.BlockStmt:
		return n.List
	case *ast.CaseClause:
		return n.Body
	case *ast.CommClause:
		return n.Body
	}
	return nil
}

// canDrop reports whether the program is sure to compile without a statement. The stack holds the enclosing nodes.
func canDrop(s ast.Stmt, stack []ast.Node) bool {
	switch s := s.(type) {
	case *ast.IncDecStmt, *ast.DeferStmt, *ast.GoStmt, *ast.SendStmt:
		return true
	case *ast.AssignStmt:
		return s.Tok != token.DEFINE
	case *ast.BranchStmt:
		return s.Tok == token.BREAK || s.Tok == token.CONTINUE
	case *ast.ReturnStmt:
		return !hasResults(stack)
	case *ast.ExprStmt:
		return !isPanic(s.X)
	}
	return false
}

func isPanic(e ast.Expr) bool {
	call, ok := e.(*ast.CallExpr)
	if !ok {
		return false
	}
	name, ok := call.Fun.(*ast.Ident)
	return ok && name.Name == "panic"
}

// hasResults reports whether the innermost function of the stack returns something.
func hasResults(stack []ast.Node) bool {
	for _, n := range slices.Backward(stack) {
		switch n := n.(type) {
		case *ast.FuncLit:
			return n.Type.Results != nil
		case *ast.FuncDecl:
			return n.Type.Results != nil
		}
	}
	return false
}

// sample returns n of the mutants, each with the same probability, in the order of their places.
func sample(all []mutant, seed uint64, n int) []mutant {
	rank := map[mutant][sha256.Size]byte{}
	for _, m := range all {
		rank[m] = sha256.Sum256(fmt.Appendf(nil, "%d %s %d %s", seed, m.file, m.start, m.operator))
	}
	chosen := slices.SortedFunc(slices.Values(all), func(a, b mutant) int {
		x, y := rank[a], rank[b]
		return slices.Compare(x[:], y[:])
	})[:min(n, len(all))]
	slices.SortFunc(chosen, func(a, b mutant) int {
		return cmp.Or(cmp.Compare(a.file, b.file), cmp.Compare(a.start, b.start))
	})
	return chosen
}
