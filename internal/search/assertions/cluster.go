package assertions

import (
	"go/ast"
	"go/token"
	"slices"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// clusterPath is the package whose methods Always, Eventually and Linearizable are counted like assertions.
const clusterPath = "github.com/windtunnel/windtunnel/sim/cluster"

// clusterKind is the prefix of the kind of a cluster's check. The method's name follows: "cluster.Always".
const clusterKind = "cluster."

// clusterArguments has the number of arguments of each method that declares a check.
var clusterArguments = map[string]int{"Always": 2, "Eventually": 3, "Linearizable": 3}

// brokenKind is the kind of a failed check, because the record of a failure does not name the check's method.
const brokenKind = clusterKind + "Broken"

// OfRun returns the reports of a run's assertions, plus a report for each cluster check that has held or failed. If
// failed is false, as when the search has dismissed the run's failure, the reports of violations are left out.
func OfRun(r overlay.Result, failed bool) (reports []overlay.Assertion) {
	for _, e := range r.Records.Entries {
		switch e.Kind {
		case records.Held:
			reports = append(reports, overlay.Assertion{Kind: clusterKind + e.Text, Name: e.Name, Held: true})
		case records.Broken:
			reports = append(reports, overlay.Assertion{Kind: brokenKind, Name: e.Name})
		}
	}
	reports = append(reports, r.Assertions...)
	if !failed {
		return slices.DeleteFunc(reports, Broken)
	}
	return reports
}

// IsBrokenCheck reports whether c counts the runs in which a cluster's check, named c.Name, has failed.
func (c Count) IsBrokenCheck() bool { return c.Kind == brokenKind }

// declaredCheck returns the cluster check that a call declares. ok is false for other calls, and for a check whose name
// is computed. There is no type information, so a method is recognized by its name and its arguments, in a file that
// imports the package.
func declaredCheck(file *ast.File, call *ast.CallExpr) (d Declared, ok bool) {
	qualifier, method := calleeName(call.Fun)
	if n, known := clusterArguments[method]; !known || len(call.Args) != n || qualifier == "." {
		return d, false
	}
	literal, ok := call.Args[0].(*ast.BasicLit)
	isCluster := func(s *ast.ImportSpec) bool { return s.Path.Value == strconv.Quote(clusterPath) }
	if !ok || literal.Kind != token.STRING || isImport(file, qualifier) ||
		!slices.ContainsFunc(file.Imports, isCluster) {
		return d, false
	}
	d.Kind = clusterKind + method
	d.Name, _ = strconv.Unquote(literal.Value) // The compiler has accepted the literal.
	return d, true
}

// isImport reports whether a name refers to a package that the file imports.
func isImport(file *ast.File, name string) bool {
	return slices.ContainsFunc(file.Imports, func(s *ast.ImportSpec) bool {
		if s.Name != nil {
			return s.Name.Name == name
		}
		return strings.HasSuffix(s.Path.Value, "/"+name+`"`)
	})
}
