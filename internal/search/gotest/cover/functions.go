package cover

import (
	"cmp"
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"
)

type position struct{ line, column int }

func (p position) compare(q position) int {
	return cmp.Or(cmp.Compare(p.line, q.line), cmp.Compare(p.column, q.column))
}

// A block is a sequence of statements that has one coverage counter.
type block struct {
	from, to   position
	statements int
}

// A branch is the first block of a function, or the first block of code that handles an error.
type branch struct {
	block int // the index of the block among the blocks of its file
	line  int
}

type function struct {
	name       string // "Store.Open"
	entry      branch
	errorPaths []branch
}

// functionsOf returns the functions of a file that have statements. A function literal counts as part of the function
// around it.
func functionsOf(positions *token.FileSet, syntax *ast.File, blocks []block) []function {
	at := func(pos token.Pos) position {
		p := positions.Position(pos)
		return position{p.Line, p.Column}
	}
	byStart := make([]int, len(blocks)) // indexes of blocks
	for i := range byStart {
		byStart[i] = i
	}
	compare := func(i int, p position) int { return blocks[i].from.compare(p) }
	slices.SortStableFunc(byStart, func(a, b int) int { return compare(a, blocks[b].from) })
	// branchOf returns the earliest block that begins in a body.
	branchOf := func(keyword token.Pos, body *ast.BlockStmt) (_ branch, ok bool) {
		first, _ := slices.BinarySearchFunc(byStart, at(body.Lbrace), compare)
		if len(body.List) == 0 || first == len(byStart) || compare(byStart[first], at(body.Rbrace)) >= 0 {
			return branch{}, false
		}
		return branch{byStart[first], at(keyword).line}, true
	}
	var all []function
	for _, declared := range syntax.Decls {
		d, ok := declared.(*ast.FuncDecl)
		if !ok || d.Body == nil {
			continue
		}
		f := function{name: nameOf(d)}
		if f.entry, ok = branchOf(d.Pos(), d.Body); !ok {
			continue
		}
		for node := range ast.Preorder(d.Body) {
			if s, ok := node.(*ast.IfStmt); ok && detectsError(s.Cond) {
				if b, ok := branchOf(s.Pos(), s.Body); ok {
					f.errorPaths = append(f.errorPaths, b)
				}
			}
		}
		all = append(all, f)
	}
	return all
}

func nameOf(d *ast.FuncDecl) string {
	if d.Recv == nil || len(d.Recv.List) == 0 {
		return d.Name.Name
	}
	receiver, _, _ := strings.Cut(strings.TrimPrefix(types.ExprString(d.Recv.List[0].Type), "*"), "[")
	return receiver + "." + d.Name.Name
}

// detectsError reports whether a condition is true after an error, judged by its names: err != nil, errors.Is(...).
func detectsError(condition ast.Expr) bool {
	switch e := ast.Unparen(condition).(type) {
	case *ast.CallExpr:
		return slices.Contains([]string{"errors.Is", "errors.As"}, types.ExprString(e.Fun))
	case *ast.BinaryExpr:
		if e.Op == token.LAND || e.Op == token.LOR {
			return detectsError(e.X) || detectsError(e.Y)
		}
		name := strings.TrimSuffix(strings.ToLower(types.ExprString(e.X)), "()")
		isError := strings.HasSuffix(name, "err") || strings.HasSuffix(name, "error") || name == "recover"
		return isError && e.Op == token.NEQ && types.ExprString(e.Y) == "nil"
	}
	return false
}
