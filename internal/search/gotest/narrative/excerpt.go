package narrative

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// excerptLines is the number of lines that an excerpt has on each side of its line.
const excerptLines = 4

// excerpt returns the numbered lines around a frame within its declaration, with a mark at the frame's own line. It
// returns nothing if the file cannot be read.
func excerpt(at overlay.Frame) (numbered []string) {
	text, _ := os.ReadFile(at.File) // If the file cannot be read, the report has only the position.
	lines := strings.Split(string(text), "\n")
	if at.Line < 1 || at.Line > len(lines) || len(text) == 0 {
		return nil
	}
	first, last := at.Line, at.Line
	for first > max(1, at.Line-excerptLines) && !strings.HasPrefix(lines[first-1], "func ") {
		first--
	}
	for last < min(len(lines), at.Line+excerptLines) && lines[last-1] != "}" {
		last++
	}
	for n := first; n <= last; n++ {
		mark := " "
		if n == at.Line {
			mark = ">"
		}
		if line := strings.TrimRight(lines[n-1], " \t\r"); line != "" {
			numbered = append(numbered, fmt.Sprintf("%s %4d  %s", mark, n, strings.ReplaceAll(line, "\t", "  ")))
		}
	}
	return numbered
}

// selectCase is a case of a select statement.
type selectCase struct {
	line, last int   // the first and last lines of the clause
	number     int32 // n for the nth send, -n for the nth receive, 0 for default; see shm.Operation.Case
}

// selectCases returns the cases of the select statement that begins at a line, or has a case there.
func selectCases(path string, line int) (cases []selectCase) {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
	if err != nil {
		return nil
	}
	isAtLine := func(s ast.Stmt) bool { return files.Position(s.Pos()).Line == line }
	ast.Inspect(file, func(n ast.Node) bool {
		statement, ok := n.(*ast.SelectStmt)
		if !ok || !isAtLine(statement) && !slices.ContainsFunc(statement.Body.List, isAtLine) {
			return cases == nil
		}
		var sends, receives int32
		for _, clause := range statement.Body.List {
			c := selectCase{line: files.Position(clause.Pos()).Line, last: files.Position(clause.End()).Line}
			if comm, ok := clause.(*ast.CommClause); ok && comm.Comm != nil {
				if _, send := comm.Comm.(*ast.SendStmt); send {
					sends++
					c.number = sends
				} else {
					receives++
					c.number = -receives
				}
			}
			cases = append(cases, c)
		}
		return false
	})
	return cases
}

// isPoll reports whether a select statement has one case and a default. The compiler turns it into a plain send or
// receive at the line of the case, whose result is not logged.
func isPoll(cases []selectCase) bool {
	return len(cases) == 2 && (cases[0].number == 0 || cases[1].number == 0)
}

// chosenBy reports whether an event is known to have chosen the case.
func (c selectCase) chosenBy(e event) bool {
	switch {
	case e.selected: // the event is a select statement that has ended
		return c.number == e.chosen
	case e.phase == delayed || e.blocks:
		return false
	case e.closed: // the operation's channel is closed
		return c.line == e.Line
	}
	// Otherwise the case was chosen if the goroutine's next operation is in its body.
	return slices.ContainsFunc(e.nextStack, func(f overlay.Frame) bool {
		return f.Function == e.Function && c.line < f.Line && f.Line <= c.last
	})
}
