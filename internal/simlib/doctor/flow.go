package doctor

import (
	"go/ast"
	"go/token"
	"slices"
)

// flow describes how values flow between the names in a function. It considers only names, so it is only a
// hint.
type flow struct {
	assignments []assignment
	blocks      [][2]int         // the first and last line of each range and select statement
	names       map[int][]string // the names on each line
	changes     map[string][]int // lines that change the value of a name
}

// assignment is a line that assigns values to names, computed from other names.
type assignment struct {
	line     int
	to, from []string
}

func readFlow(fset *token.FileSet, f *ast.FuncDecl) flow {
	read := flow{names: make(map[int][]string), changes: make(map[string][]int)}
	line := func(pos token.Pos) int { return fset.Position(pos).Line }
	addAssignment := func(at ast.Node, to, changed, from []string) {
		read.assignments = append(read.assignments, assignment{line(at.Pos()), to, from})
		for _, name := range changed {
			read.changes[name] = append(read.changes[name], line(at.Pos()))
		}
	}
	ast.Inspect(f, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Ident:
			read.names[line(n.Pos())] = append(read.names[line(n.Pos())], n.Name)
		case *ast.AssignStmt:
			to := namesIn(n.Lhs...)
			addAssignment(n, to, to, namesIn(n.Rhs...))
		case *ast.ExprStmt: // a call may change its arguments
			if call, ok := n.X.(*ast.CallExpr); ok {
				names := namesIn(call)
				var changed []string
				if method, ok := call.Fun.(*ast.SelectorExpr); ok {
					changed = namesIn(method.X)
				}
				addAssignment(call, names, changed, names)
			}
		case *ast.IncDecStmt:
			addAssignment(n, namesIn(n.X), namesIn(n.X), nil)
		case *ast.RangeStmt:
			to := namesIn(n.Key, n.Value)
			addAssignment(n, to, to, namesIn(n.X))
			read.blocks = append(read.blocks, [2]int{line(n.Pos()), line(n.End())})
		case *ast.SelectStmt:
			read.blocks = append(read.blocks, [2]int{line(n.Pos()), line(n.End())})
		}
		return true
	})
	return read
}

// namesIn returns the names in expressions. It does not look into function literals, whose lines are considered
// separately.
func namesIn(expressions ...ast.Expr) []string {
	var names []string
	for _, expression := range expressions {
		if expression == nil {
			continue
		}
		ast.Inspect(expression, func(n ast.Node) bool {
			if id, ok := n.(*ast.Ident); ok {
				names = append(names, id.Name)
			}
			_, function := n.(*ast.FuncLit)
			return !function
		})
	}
	return names
}

// sourcesOf returns the lines from which a value may have reached the given line, and the names that may have
// carried it.
func (f flow) sourcesOf(line int) (lines map[int]bool, names map[string]bool) {
	lines, names = map[int]bool{line: true}, make(map[string]bool)
	add(names, f.names[line])
	for before := -1; before != len(lines)+len(names); {
		before = len(lines) + len(names)
		for _, g := range f.assignments {
			if lines[g.line] || slices.ContainsFunc(g.to, func(name string) bool { return names[name] }) {
				lines[g.line] = true
				add(names, g.from)
			}
		}
		for _, block := range f.blocks {
			for at := range lines {
				if block[0] <= at && at <= block[1] {
					lines[block[0]] = true
					break
				}
			}
		}
	}
	return lines, names
}

func add(names map[string]bool, more []string) {
	for _, name := range more {
		names[name] = true
	}
}
