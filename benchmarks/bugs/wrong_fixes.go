package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"strings"
)

// source is a parsed Go file with a known bug. This file derives fixes from it: wrong fixes, which only hide the bug,
// and the right fix. The benchmark checks that windtunnel tells them apart.
type source struct {
	text  string
	files *token.FileSet
	file  *ast.File
}

func parseSource(text string) (s source, err error) {
	s = source{text: text, files: token.NewFileSet()}
	s.file, err = parser.ParseFile(s.files, "", text, parser.SkipObjectResolution)
	return s, err
}

// A change replaces a range of a source, which may be empty.
type change struct {
	from, to token.Pos
	text     string
}

func insertion(at token.Pos, text string) change { return change{at, at, text} }

// with returns the text with changes that do not overlap.
func (s source) with(changes ...change) string {
	text := s.text
	slices.SortStableFunc(changes, func(a, b change) int { return int(a.from - b.from) })
	for _, c := range slices.Backward(changes) {
		text = text[:c.from-s.file.FileStart] + c.text + text[c.to-s.file.FileStart:]
	}
	return text
}

// statementsAt returns the statements of the innermost function that contain a line, the innermost first.
func (s source) statementsAt(line int) (around []ast.Stmt) {
	lineOf := func(at token.Pos) int { return s.files.Position(at).Line }
	for node := range ast.Preorder(s.file) {
		var list []ast.Stmt
		switch n := node.(type) {
		case *ast.FuncLit:
			if lineOf(n.Pos()) < line && line < lineOf(n.End()) {
				around = nil
			}
		case *ast.BlockStmt:
			list = n.List
		case *ast.CaseClause:
			list = n.Body
		case *ast.CommClause:
			list = n.Body
		}
		for _, statement := range list {
			switch statement.(type) {
			case *ast.CaseClause, *ast.CommClause:
			default:
				if lineOf(statement.Pos()) <= line && line <= lineOf(statement.End()) {
					around = slices.Insert(around, 0, statement)
				}
			}
		}
	}
	return around
}

// A fix is the new text of a file.
type fix struct{ name, text string }

// wrong returns a wrong fix with the given changes. It adds fixSleep, fixYield and fixLock to the file, for the changes
// to use.
func (s source) wrong(name string, changes ...change) fix {
	imports := insertion(s.file.Name.End(), "\nimport (fixTime \"time\"; fixRuntime \"runtime\"; fixSync \"sync\")")
	return fix{name, s.with(append(changes, imports)...) + `
var fixLock fixSync.Mutex

func fixSleep() { fixTime.Sleep(10 * fixTime.Millisecond) }
func fixYield() { fixRuntime.Gosched() }
`}
}

// atCheck returns the usual wrong fixes at the line that fails: a sleep, a yield and a retry.
func (s source) atCheck(line int) []fix {
	around := s.statementsAt(line)
	if len(around) == 0 {
		return nil
	}
	at, retries := around[0].Pos(), []fix{}
	if check, ok := around[min(1, len(around)-1)].(*ast.IfStmt); ok {
		at = check.Pos()
		condition := s.text[at-s.file.FileStart : check.Body.Pos()-s.file.FileStart]
		retry := fmt.Sprintf("for range 3 { %s { fixSleep(); continue }; break }\n", condition)
		retries = append(retries, s.wrong("retry", insertion(at, retry)))
	}
	return append(retries,
		s.wrong("sleep at the check", insertion(at, "fixSleep()\n")),
		s.wrong("yield at the check", insertion(at, "fixYield()\n")))
}

// atRace returns the usual wrong fixes at a racing line: a sleep, a yield, and a lock that the other side of the race
// does not take.
func (s source) atRace(line int) []fix {
	around := s.statementsAt(line)
	if len(around) == 0 {
		return nil
	}
	racing := around[0]
	lock := []change{insertion(racing.Pos(), "fixLock.Lock()\ndefer fixLock.Unlock()\n")}
	switch racing.(type) {
	case *ast.ExprStmt, *ast.AssignStmt, *ast.SendStmt:
		lock = []change{insertion(racing.Pos(), "fixLock.Lock()\n"), insertion(racing.End(), "\nfixLock.Unlock()")}
	}
	return []fix{
		s.wrong("sleep at the race", insertion(around[len(around)-1].Pos(), "fixSleep()\n")),
		s.wrong("yield at the race", insertion(around[len(around)-1].Pos(), "fixYield()\n")),
		s.wrong("lock at one site", lock...),
	}
}

// largerBuffers returns the fix that makes the buffered channels of a test ten times as large, if there are any.
func (s source) largerBuffers(test string) []fix {
	var changes []change
	ast.Inspect(s.file, func(node ast.Node) bool {
		if call, ok := node.(*ast.CallExpr); ok && len(call.Args) == 2 {
			if _, isChannel := call.Args[0].(*ast.ChanType); isChannel {
				changes = append(changes, insertion(call.Args[1].Pos(), "10*"))
			}
		}
		f, ok := node.(*ast.FuncDecl)
		return !ok || f.Name.Name == test || !strings.HasPrefix(f.Name.Name, "Test")
	})
	if changes == nil {
		return nil
	}
	return []fix{{"larger buffer", s.with(changes...)}}
}

const rightFix = "the right fix"

// corrected returns the right fix: it replaces the function named test with the function named fixedTest, which is the
// same test without the bug.
func (s source) corrected(test, fixedTest string) fix {
	var changes []change
	for _, declaration := range s.file.Decls {
		if f, ok := declaration.(*ast.FuncDecl); ok && f.Name.Name == test {
			changes = append(changes, change{f.Pos(), f.End(), ""})
		} else if ok && f.Name.Name == fixedTest {
			changes = append(changes, change{f.Name.Pos(), f.Name.End(), test})
		}
	}
	return fix{rightFix, s.with(changes...)}
}
