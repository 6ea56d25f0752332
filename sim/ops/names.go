package ops

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"runtime"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/program"
)

// nameOperations names the operations (the functions passed to Check) that have no name yet, and gives each a key: its
// name as a unique identifier. The runtime knows the names of methods, except for the methods of generic types, whose
// names are read from the source of the call of Check.
func (c *checker) nameOperations() {
	var written []string
	keys := map[string]bool{}
	for i := range c.operations {
		o := &c.operations[i]
		if o.name == "" {
			o.name = functionName(o.function.Pointer())
		}
		if o.name == "" {
			if written == nil {
				written = operationsInSource(c.file, c.line)
			}
			if len(written) == len(c.operations) {
				o.name = written[i]
			}
		}
		if o.name == "" {
			o.name = fmt.Sprintf("operation%d", i+1)
		}
		o.key = program.Key(o.name)
		for n := 2; keys[o.key]; n++ {
			o.key = fmt.Sprintf("%s_%d", program.Key(o.name), n)
		}
		keys[o.key] = true
	}
}

// functionName returns the name of a method or function without its package, or "" for a function literal.
func functionName(pc uintptr) string {
	name := runtime.FuncForPC(pc).Name()
	name = strings.TrimSuffix(name[strings.LastIndexByte(name, '/')+1:], "-fm")
	if strings.Contains(name, "[...]") {
		return ""
	}
	name = name[strings.LastIndexByte(name, '.')+1:]
	if rest, ok := strings.CutPrefix(name, "func"); ok && strings.Trim(rest, "0123456789") == "" {
		return ""
	}
	return name
}

// operationsInSource returns the names of the operations in the innermost call of Check that covers a line, or nothing
// if the source cannot be read.
func operationsInSource(file string, line int) []string {
	files := token.NewFileSet()
	syntax, err := parser.ParseFile(files, file, nil, parser.SkipObjectResolution)
	if err != nil {
		return nil
	}
	var names []string
	ast.Inspect(syntax, func(n ast.Node) bool {
		call, ok := n.(*ast.CallExpr)
		if !ok || files.Position(call.Pos()).Line > line || files.Position(call.End()).Line < line {
			return true
		}
		if calledName(call.Fun) == "Check" && len(call.Args) > 2 {
			names = nil
			for _, argument := range call.Args[2:] {
				if name, ok := operationName(argument); ok {
					names = append(names, name)
				}
			}
		}
		return true
	})
	return names
}

// operationName returns the name of the operation in an argument of Check, or "" if it has none. ok is false if the
// argument is a Setting, such as Patience, and not an operation.
func operationName(argument ast.Expr) (name string, ok bool) {
	switch e := argument.(type) {
	case *ast.SelectorExpr:
		return e.Sel.Name, true
	case *ast.Ident:
		return e.Name, true
	case *ast.CallExpr:
		switch calledName(e.Fun) {
		// These are the functions of this package that return a Setting.
		case "Arg", "Beside", "Patience", "AnyResult", "MayLeak":
			return "", false
		}
		if len(e.Args) == 0 {
			return "", true
		}
		return operationName(e.Args[len(e.Args)-1])
	}
	return "", true
}

func calledName(function ast.Expr) string {
	switch f := function.(type) {
	case *ast.SelectorExpr:
		return f.Sel.Name
	case *ast.Ident:
		return f.Name
	case *ast.IndexExpr:
		return calledName(f.X)
	}
	return ""
}
