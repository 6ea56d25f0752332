package vet

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
)

// A report is a finding before its position is resolved.
type report struct {
	pos token.Pos
	violation
}

func (r report) finding(at token.Position) Finding { return Finding{at, r.message, r.violation} }

// A checker is the check of one package.
type checker struct {
	fset        *token.FileSet
	pkg         *types.Package
	info        *types.Info
	reportsUses bool // report the uses of banned packages, too, not only their imports
	symbols     map[string]ban
	reports     []report
}

// vet checks the selected files of a package, in file order. It needs all files of the package to find the writes
// to package variables.
func (v *checker) vet(all, selected []*ast.File) []report {
	v.symbols = map[string]ban{}
	for _, b := range bannedSymbols() {
		v.symbols[b.symbol] = b
	}
	writes := v.packageVariableWrites(all)
	var reports []report
	for _, file := range selected {
		v.reports = nil
		v.checkImports(file)
		v.checkSymbolsAndSyntax(file)
		v.checkPackageVariables(file, writes)
		reports = append(reports, applyExceptions(v.fset, file, v.reports)...)
	}
	slices.SortStableFunc(reports, func(a, b report) int { return int(a.pos) - int(b.pos) })
	return reports
}

func (v *checker) report(at ast.Node, found violation) {
	v.reports = append(v.reports, report{at.Pos(), found})
}

// checkSymbolsAndSyntax visits every node of a file once.
func (v *checker) checkSymbolsAndSyntax(file *ast.File) {
	ast.PreorderStack(file, nil, func(n ast.Node, stack []ast.Node) bool {
		switch n := n.(type) {
		case *ast.Ident:
			v.checkSymbol(n, stack)
		case *ast.RangeStmt:
			v.checkRange(n, stack)
		case *ast.FuncDecl:
			v.checkAtomics(n)
		case *ast.CallExpr:
			v.checkFormat(n)
		default:
			v.checkSyntax(n, stack)
		}
		return true
	})
}
