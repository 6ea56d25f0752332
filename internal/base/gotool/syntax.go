package gotool

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/scanner"
	"go/token"
	"os"
	"slices"
)

// ParseFile is parser.ParseFile for the syntax of all Releases, including releases newer than the Go that built this
// program. If text is nil, it reads the file.
func ParseFile(positions *token.FileSet, name string, text []byte, mode parser.Mode) (file *ast.File, err error) {
	if text == nil {
		if text, err = os.ReadFile(name); err != nil {
			return nil, err
		}
	}
	file, err = parser.ParseFile(positions, name, text, mode|parser.AllErrors)
	problems, ok := errors.AsType[scanner.ErrorList](err)
	if !ok {
		return file, err
	}
	// The parser of Go 1.26 rejects the generic methods of Go 1.27. Ignore that error: the syntax tree lacks only their
	// type parameters.
	isGenericMethod := func(e *scanner.Error) bool { return e.Msg == "method must have no type parameters" }
	return file, slices.DeleteFunc(problems, isGenericMethod).Err()
}

// Unbuildable returns the replacement for a file that must be instrumented, but that ParseFile has refused. If the file
// has a syntax error, the compiler reports that as usual. If not, it reports the added line, so the file is never built
// without its instrumentation. Packages that do not need the file are unaffected.
func Unbuildable(text []byte, refusal error) []byte {
	return fmt.Appendf(slices.Clone(text), "\nvar _ int = %q\n", fmt.Sprintf(
		"windtunnel cannot instrument this file (%v): run go install for windtunnel again, with this Go", refusal))
}
