package evidence

import (
	"crypto/sha256"
	"encoding/hex"
	"go/ast"
	"go/token"
	"go/types"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
)

// This file finds the code that decides whether a check (a statement that can fail a test) fails. Failure files store
// hashes of that code under a versioned name, which package settings defines. Any change of what is hashed needs a new
// version of that name.

// maxCheckHashes bounds the number of hashes that a failure file stores.
const maxCheckHashes = 32

var (
	// reporter matches a function such as t.Fatal, which fails a test unconditionally: its arguments are only a
	// message.
	reporter  = regexp.MustCompile(`^\w+\.(Errorf?|Fatalf?|Fail|FailNow)$`)
	assertion = regexp.MustCompile(`(^|\.)([rR]equire|[aA]ssert|Expect)`)
)

// CheckHashes returns a hash for each statement that has noticed a failure. These are the statements at its failing
// lines in test files, and the checks in the helpers that the first such statement calls, in any package of the module.
// A hash covers the statement, the conditions and loops around it, the jumps that can bypass it, and the last
// assignment of each variable that these use. So it stays the same if an edit only adds a wait or a lock.
func CheckHashes(module string, lines []settings.Line) []string {
	all := checkHashes(module, lines)
	return all[:min(len(all), maxCheckHashes)]
}

// HasChecks reports whether the lines of a failure, at their present positions, still have all recorded CheckHashes.
func HasChecks(module string, lines []settings.Line, recorded []string) bool {
	present := checkHashes(module, lines)
	return !slices.ContainsFunc(recorded, func(hash string) bool { return !slices.Contains(present, hash) })
}

func checkHashes(module string, lines []settings.Line) (hashes []string) {
	for _, l := range lines {
		if l.Role != settings.Failing || !strings.HasSuffix(l.File, "_test.go") {
			continue
		}
		tests := parseTests(module, path.Dir(l.File))
		failing := tests.statementAt(l)
		if failing == nil {
			continue
		}
		checks := []check{{tests, failing}}
		if len(hashes) == 0 { // Only the first failing line needs its helpers; later lines are its callers.
			checks = withHelpers(checks[0], findHelpers(module, path.Dir(l.File), tests))
		}
		for _, c := range checks {
			hash := sha256.Sum256([]byte(c.files.describe(c.statement)))
			hashes = append(hashes, hex.EncodeToString(hash[:4]))
		}
	}
	return hashes
}

// check is a statement that can fail a test, with the files that have it. A statement is a path of syntax nodes, from a
// top-level declaration down to the statement itself, which its method node returns.
type check struct {
	files testSyntax
	statement
}

// withHelpers returns first, which is a check in a test file, and the checks in the helper functions that first calls
// directly or through other checks. others are further files in which helpers are looked up. These files also contain
// the code under test, so a function there is a helper only if hasTest is true for it.
func withHelpers(first check, others []helperFiles) []check {
	checks, visited := []check{first}, map[string]bool{}
	for i := 0; i < len(checks); i++ {
		function, _ := callOf(checks[i].node())
		name := function[strings.LastIndex(function, ".")+1:]
		if name == "" || visited[name] {
			continue
		}
		visited[name] = true
		candidates := []testSyntax{first.files}
		for _, files := range others {
			if files.mentions(name) {
				candidates = append(candidates, files.parse())
			}
		}
		for at, files := range candidates {
			for _, s := range files.statements {
				helper, ok := s[0].(*ast.FuncDecl)
				if ok && helper.Name.Name == name && canFailTest(s.node()) && (at == 0 || files.hasTest(helper)) {
					checks = append(checks, check{files, s})
				}
			}
		}
	}
	return checks
}

// testType matches the type of a test: a type of package testing, or an interface such as TestingT or TB.
var testType = regexp.MustCompile(`(?i:testing)|\bTB?$`)

// hasTest reports whether a function has a parameter such as *testing.T, or is a method in a package that imports
// package testing.
func (t testSyntax) hasTest(function *ast.FuncDecl) bool {
	return function.Recv != nil && slices.Contains(t.imports, "testing") ||
		slices.ContainsFunc(function.Type.Params.List, func(parameter *ast.Field) bool {
			return testType.MatchString(types.ExprString(parameter.Type))
		})
}

// callOf returns the function and the arguments of a statement that is only a call.
func callOf(n ast.Node) (function string, args []ast.Expr) {
	if s, ok := n.(*ast.ExprStmt); ok {
		if call, ok := s.X.(*ast.CallExpr); ok {
			return types.ExprString(call.Fun), call.Args
		}
	}
	return "", nil
}

func canFailTest(n ast.Node) bool {
	function, args := callOf(n)
	isTest := func(arg ast.Expr) bool { return slices.Contains([]string{"t", "tb"}, types.ExprString(arg)) }
	return reporter.MatchString(function) || assertion.MatchString(function) || slices.ContainsFunc(args, isTest)
}

// describe returns the code that decides whether a check fails.
func (t testSyntax) describe(check statement) string {
	deciding := check.guards()
	function, _ := callOf(check.node())
	if !reporter.MatchString(function) || assertion.MatchString(function) {
		deciding = append(deciding, check.node())
	}
	for _, s := range t.statements {
		if s.bypasses(check) {
			deciding = append(append(deciding, s.guards()...), s.node())
		}
	}
	words := []string{function}
	for _, n := range deciding {
		words = append(words, t.tokens(n)...)
		for _, name := range variablesIn(n) {
			if assignment := t.lastAssignment(name, check); assignment != nil {
				words = append(words, t.tokens(assignment)...)
			}
		}
	}
	return strings.Join(words, " ")
}

// guards returns the conditions, cases and ranges around a statement.
func (s statement) guards() (guards []ast.Node) {
	for _, outer := range s[:len(s)-1] {
		switch n := outer.(type) {
		case *ast.IfStmt:
			guards = append(guards, n.Cond)
		case *ast.ForStmt:
			guards = append(guards, n.Cond)
		case *ast.RangeStmt:
			guards = append(guards, n.X)
		case *ast.SwitchStmt:
			guards = append(guards, n.Tag)
			for _, clause := range n.Body.List { // Another case may take the failing value.
				for _, value := range clause.(*ast.CaseClause).List {
					guards = append(guards, value)
				}
			}
		case *ast.SelectStmt:
			for _, clause := range n.Body.List {
				guards = append(guards, clause.(*ast.CommClause).Comm)
			}
		}
	}
	return slices.DeleteFunc(guards, func(n ast.Node) bool { return n == nil })
}

// bypasses reports whether a statement comes before a check, and leaves a function, a loop or a case around it.
func (s statement) bypasses(check statement) bool {
	branch, isBranch := s.node().(*ast.BranchStmt)
	_, isReturn := s.node().(*ast.ReturnStmt)
	if !isBranch && !isReturn || s.node().Pos() >= check.node().Pos() {
		return false
	}
	for _, outer := range slices.Backward(s) {
		leaves := false
		switch n := outer.(type) {
		case *ast.FuncDecl, *ast.FuncLit:
			leaves = true
		case *ast.LabeledStmt:
			leaves = isBranch && branch.Label != nil && branch.Label.Name == n.Label.Name
		case *ast.ForStmt, *ast.RangeStmt:
			leaves = isBranch && branch.Label == nil
		case *ast.CaseClause, *ast.CommClause:
			leaves = isBranch && branch.Label == nil && branch.Tok != token.CONTINUE
		}
		if leaves {
			return slices.Contains(check, outer)
		}
	}
	return false
}

// variablesIn returns the identifiers in some code, without the names of fields and methods.
func variablesIn(code ast.Node) (names []string) {
	ast.Inspect(code, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.SelectorExpr:
			names = append(names, variablesIn(n.X)...)
			return false
		case *ast.Ident:
			names = append(names, n.Name)
		}
		return true
	})
	return slices.DeleteFunc(names, func(name string) bool { return name == "_" })
}

// lastAssignment returns the last assignment to a name before a check in the check's function, or else the name's
// declaration in the package, or nil.
func (t testSyntax) lastAssignment(name string, check statement) (last ast.Node) {
	for _, s := range t.statements {
		isLocal, isGlobal := s[0] == check[0] && s.node().Pos() < check.node().Pos(), len(s) == 2
		if (isLocal || isGlobal && last == nil) && assigns(s.node(), name) {
			last = s.node()
		}
	}
	return last
}

// assigns reports whether a statement gives a name a value. A new channel does not count, because a fix may change its
// capacity.
func assigns(n ast.Node, name string) bool {
	switch n := n.(type) {
	case *ast.ValueSpec:
		return len(n.Values) > 0 && slices.ContainsFunc(n.Names, func(own *ast.Ident) bool { return own.Name == name })
	case *ast.AssignStmt:
		at := slices.IndexFunc(n.Lhs, func(own ast.Expr) bool { return types.ExprString(own) == name })
		return at >= 0 && !makesChannel(n.Rhs[min(at, len(n.Rhs)-1)])
	}
	return false
}

func makesChannel(value ast.Expr) bool {
	call, ok := value.(*ast.CallExpr)
	if ok && len(call.Args) > 0 {
		_, isChannel := call.Args[0].(*ast.ChanType)
		return isChannel
	}
	return false
}
