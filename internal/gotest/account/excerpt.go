package account

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/gotool"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// excerptLines is the number of lines that an excerpt has on each side of its line.
const excerptLines = 4

// excerpt returns the numbered lines around a frame within its declaration, with a mark at the frame's own line. It
// returns nothing if the file cannot be read.
func excerpt(at overlay.Frame) (numbered []string) {
	text, _ := os.ReadFile(at.File) // Without it, the report has only the position.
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
	line   int
	number int32 // See shm.Operation.Case.
}

// selectCases returns the cases of the select statement that begins at a line.
func selectCases(path string, line int) (cases []selectCase) {
	files := token.NewFileSet()
	file, err := gotool.ParseFile(files, path, nil, parser.SkipObjectResolution)
	if err != nil {
		return nil
	}
	ast.Inspect(file, func(n ast.Node) bool {
		statement, ok := n.(*ast.SelectStmt)
		if !ok || files.Position(n.Pos()).Line != line {
			return cases == nil
		}
		var sends, receives int32
		for _, clause := range statement.Body.List {
			c := selectCase{line: files.Position(clause.Pos()).Line}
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
