package probe

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
)

// probe is a statement that runs when a line is reached.
type probe struct {
	line      int
	statement string
}

// insert returns a source file with the probes, and with more imports, such as `import x "os"`. placed says for each
// probe whether it was inserted: a probe for a line outside of all functions is not.
func insert(source []byte, imports string, probes []probe) (changed []byte, placed []bool, err error) {
	positions := token.NewFileSet()
	syntax, err := parser.ParseFile(positions, "", source, parser.SkipObjectResolution)
	if err != nil {
		return nil, nil, err
	}
	type insertion struct {
		offset int
		text   string
	}
	file := positions.File(syntax.Pos())
	insertions := []insertion{{file.Offset(syntax.Name.End()), "; " + imports}}
	for _, p := range probes {
		statement := guard(enclosing(syntax, file, p.line))
		placed = append(placed, statement != nil)
		if statement != nil {
			insertions = append(insertions, insertion{file.Offset(statement.Pos()), p.statement + "; "})
		}
	}
	if !slices.Contains(placed, true) { // The imports would not be used.
		return source, placed, nil
	}
	slices.SortStableFunc(insertions, func(a, b insertion) int { return cmp.Compare(b.offset, a.offset) })
	changed = slices.Clone(source)
	for _, i := range insertions {
		changed = slices.Insert(changed, i.offset, []byte(i.text)...)
	}
	return changed, placed, nil
}

// enclosing returns the statements of a function that contain a line, the innermost last. Each is an element of a list
// of statements, so that a probe can be put before it.
func enclosing(syntax *ast.File, file *token.File, line int) (path []ast.Stmt) {
	lineOf := func(p token.Pos) int { return file.PositionFor(p, false).Line }
	contains := func(n ast.Node) bool { return lineOf(n.Pos()) <= line && line <= lineOf(n.End()) }
	begins := func() bool { return len(path) > 0 && lineOf(path[len(path)-1].Pos()) == line }
	ast.Inspect(syntax, func(n ast.Node) bool {
		if n == nil || !contains(n) || begins() {
			return false
		}
		var list []ast.Stmt
		switch n := n.(type) {
		case *ast.FuncDecl:
			if lineOf(n.Pos()) == line && n.Body != nil && len(n.Body.List) > 0 {
				path = []ast.Stmt{n.Body.List[0]} // A call reaches the line that declares the function.
				return false
			}
		case *ast.FuncLit:
			if lineOf(n.Pos()) < line && line < lineOf(n.End()) {
				path = nil // Ignore the statements around a function literal: it may run long after they have ended.
			}
		case *ast.BlockStmt:
			list = n.List
		case *ast.CaseClause:
			list = n.Body
		case *ast.CommClause:
			list = n.Body
		}
		if at := slices.IndexFunc(list, func(s ast.Stmt) bool { return contains(s) && !isClause(s) }); at >= 0 {
			path = append(path, list[at])
		}
		return true
	})
	return path
}

// guard returns the statement that decides whether the last statement of a path runs, or the last statement itself if
// it runs unconditionally. It also steps out of a loop within a branch, as in "if len(errs) > 0 { for range errs {
// t.Error() } }".
func guard(path []ast.Stmt) ast.Stmt {
	if len(path) == 0 {
		return nil
	}
	at := len(path) - 1
	if at > 0 && !isBranch(path[at]) {
		at--
	}
	if at > 0 && !isBranch(path[at]) && isBranch(path[at-1]) {
		at--
	}
	return path[at]
}

func isBranch(s ast.Stmt) bool {
	switch s.(type) {
	case *ast.IfStmt, *ast.SwitchStmt, *ast.TypeSwitchStmt, *ast.SelectStmt:
		return true
	}
	return false
}

func isClause(s ast.Stmt) bool {
	switch s.(type) {
	case *ast.CaseClause, *ast.CommClause:
		return true
	}
	return false
}
