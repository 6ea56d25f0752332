package assertions

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path"
	"slices"
	"strconv"
)

// Declared is a call in the source that declares an assertion, or a check of package sim/cluster.
type Declared struct {
	Kind     string
	Name     string
	Computed bool // the name is not a literal, so Name has the expression that computes it
	File     string
	Line     int
}

// declaredIn returns the assertions of a source file.
func declaredIn(name string, text []byte) []Declared {
	if !slices.ContainsFunc(libraries, func(l library) bool { return bytes.Contains(text, []byte(l.path)) }) &&
		!bytes.Contains(text, []byte(clusterPath)) {
		return nil
	}
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, name, text, parser.SkipObjectResolution)
	if err != nil {
		return nil // the file was changed after the build
	}
	imported := importsOf(file)
	var all []Declared
	for node := range ast.Preorder(file) {
		call, ok := node.(*ast.CallExpr)
		if !ok {
			continue
		}
		if d, ok := declaredCheck(file, call); ok {
			d.File, d.Line = name, positions.Position(call.Lparen).Line
			all = append(all, d)
			continue
		}
		qualifier, function := calleeName(call.Fun)
		library, ok := imported[qualifier]
		if !ok || kindOf(function) == "" || len(call.Args) < library.nameArgFromEnd {
			continue
		}
		argument := call.Args[len(call.Args)-library.nameArgFromEnd]
		d := Declared{Kind: kindOf(function), File: name, Line: positions.Position(call.Lparen).Line}
		d.Name = types.ExprString(argument)
		if literal, ok := argument.(*ast.BasicLit); ok {
			d.Name, _ = strconv.Unquote(literal.Value) // the compiler has accepted the literal
		} else {
			d.Computed = true
		}
		all = append(all, d)
	}
	return all
}

// importsOf returns the assertion libraries that a file imports, by the names that it uses for them.
func importsOf(file *ast.File) map[string]library {
	imported := map[string]library{}
	for _, spec := range file.Imports {
		at := slices.IndexFunc(libraries, func(l library) bool { return strconv.Quote(l.path) == spec.Path.Value })
		switch {
		case at < 0:
		case spec.Name != nil:
			imported[spec.Name.Name] = libraries[at]
		default:
			imported[path.Base(libraries[at].path)] = libraries[at]
		}
	}
	return imported
}

// calleeName returns the package and the name of a function that is called. The package is "." if the call names none.
func calleeName(function ast.Expr) (qualifier, name string) {
	switch f := function.(type) {
	case *ast.IndexExpr: // with a type argument
		return calleeName(f.X)
	case *ast.Ident:
		return ".", f.Name
	case *ast.SelectorExpr:
		return types.ExprString(f.X), f.Sel.Name
	}
	return "", ""
}
