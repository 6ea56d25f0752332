package plaintest

import (
	"fmt"
	"go/ast"
	"go/token"
	"hash/crc32"
	"regexp"
	"slices"
	"strings"
)

// withDeclarations appends the other declarations of the original test file to body, the source of the generated test,
// except the declarations that need package sim/ops. It adds a hash of the test's name to their names, because the
// original file or another generated test may be in the same build.
func (w *writer) withDeclarations(body, test string) string {
	var names []string
	for _, declaration := range w.file.Decls {
		if group, ok := declaration.(*ast.GenDecl); ok && group.Tok == token.IMPORT {
			continue
		}
		if slices.ContainsFunc(slices.Collect(ast.Preorder(declaration)), w.isOfOps) {
			continue
		}
		body += "\n\n" + w.textOf(declaration)
		for n := range ast.Preorder(declaration) {
			name, _ := n.(*ast.Ident)
			if object := w.pkg.TypesInfo.Defs[name]; object != nil && object.Parent() == w.pkg.Types.Scope() {
				names = append(names, name.Name)
			}
		}
	}
	if len(names) == 0 {
		return body
	}
	declared := regexp.MustCompile(`([^.\w])(` + strings.Join(names, "|") + `)\b`)
	return declared.ReplaceAllString(body, fmt.Sprintf("${1}${2}_%04x", uint16(crc32.ChecksumIEEE([]byte(test)))))
}

// isOfOps reports whether n is an identifier from package sim/ops.
func (w *writer) isOfOps(n ast.Node) bool {
	name, ok := n.(*ast.Ident)
	return ok && w.isOps(name, name.Name)
}
