package narrative

import (
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// A line of a logger or of a thin wrapper is the same for all callers, so it tells a reader nothing about a race.
// Reports show the caller's line instead. That affects neither the delays nor the key of a failure.

// logs matches the functions of a logger. It ignores a type that is named just Log, which is often a write-ahead log.
var logs = regexp.MustCompile(`(?i)logger\.\w+$|(^|\.)((debug|info|warn|warning|trace|log|print)(f|ln|w)?|errorf)$`)

// shownFrame returns the frame of stack that a report shows for an operation, and the function that the shown frame
// calls. The parameter at is the operation's own frame. If that frame is shown, callee is empty.
func (t storyteller) shownFrame(stack []overlay.Frame, at overlay.Frame) (shown overlay.Frame, callee string) {
	first := slices.Index(stack, at)
	if first < 0 || !OriginOf(t.Package, at.File).inModule() {
		return at, ""
	}
	hasCaller := func(i int) bool { // A wrapper in a test file that the product calls is a mock, and stays visible.
		if i+1 == len(stack) {
			return false
		}
		caller := OriginOf(t.Package, stack[i+1].File)
		return caller == Test || caller == Product && OriginOf(t.Package, stack[i].File) == Product
	}
	i := first
	for j := first; hasCaller(j) && stack[j].File == at.File; j++ {
		if logs.MatchString(functionName(stack[j].Function)) {
			i = j + 1
		}
	}
	for hasCaller(i) && t.isThin(stack[i]) {
		i++
	}
	if i == first {
		return at, ""
	}
	return stack[i], gotest.ShortFunction(stack[i-1].Function)
}

// thinLines has the lines of thin wrappers (see isThinBody), by file.
type thinLines map[string]map[int]bool

// isThin reports whether a frame is in a thin wrapper.
func (t storyteller) isThin(f overlay.Frame) bool {
	if t.thin[f.File] == nil {
		t.thin[f.File] = thinLinesOf(t.Package.CompiledFile(f.File))
	}
	return t.thin[f.File][f.Line]
}

func thinLinesOf(path string) map[int]bool {
	lines, files := map[int]bool{}, token.NewFileSet()
	file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
	if err != nil {
		return lines
	}
	for _, d := range file.Decls {
		if f, ok := d.(*ast.FuncDecl); ok && f.Body != nil && isThinBody(f.Body) {
			for line := files.Position(f.Pos()).Line; line <= files.Position(f.End()).Line; line++ {
				lines[line] = true
			}
		}
	}
	return lines
}

// isThinBody reports whether a function has no race within itself that a reader could see: it does one thing, perhaps
// under one lock, and has no branches.
func isThinBody(body *ast.BlockStmt) bool {
	var locks, operations, assignments int
	for n := range ast.Preorder(body) {
		switch n := n.(type) {
		case *ast.IfStmt, *ast.ForStmt, *ast.RangeStmt, *ast.SelectStmt, *ast.SwitchStmt, *ast.TypeSwitchStmt,
			*ast.GoStmt, *ast.FuncLit:
			return false
		case *ast.AssignStmt, *ast.IncDecStmt:
			assignments++
		case *ast.SendStmt:
			operations++
		case *ast.UnaryExpr:
			if n.Op == token.ARROW {
				operations++
			}
		case *ast.CallExpr:
			switch name := calledName(n); {
			case name == "Lock" || name == "RLock":
				locks++
			case !strings.HasSuffix(name, "Unlock") && !slices.Contains(plainCalls, name):
				operations++
			}
		}
	}
	return locks+operations <= 1 && assignments <= 1
}

// plainCalls are the built-in functions and conversions that getters and setters use. They count as no operation.
var plainCalls = []string{"len", "cap", "append", "delete", "int", "int32", "int64", "uint", "uint32", "uint64"}

func calledName(call *ast.CallExpr) string {
	switch f := call.Fun.(type) {
	case *ast.Ident:
		return f.Name
	case *ast.SelectorExpr:
		return f.Sel.Name
	}
	return ""
}
