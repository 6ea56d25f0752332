package explain

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"slices"

	"github.com/windtunnel/windtunnel/internal/process/portable"
)

// sleep is a call to insert into a source file, at the line where a goroutine was delayed, so that the failure also
// occurs with plain go test.
type sleep struct {
	line   int
	where  position
	method string // the method that the line calls, such as "Unlock"; empty for a built-in operation
	number int    // unique within a package, because it names a variable
	simple bool   // The sleep is never placed inside an expression.
}

// position says where a sleep goes, relative to the statement at a line.
type position int

const (
	before      position = iota
	after                // The delay was between this statement and the next.
	inGoroutine          // The sleep begins the function that a new goroutine runs.
	atEnd                // The sleep follows the function that the line passes to WaitGroup.Go.
)

// statements is what a source file has at a line.
type statements struct {
	innermost ast.Stmt
	literal   *ast.FuncLit   // the function literal that begins at the line
	function  *ast.BlockStmt // the function body around the line
}

// sleepVariable is the prefix of the environment variables that control sleeps. Each has three numbers: the length in
// milliseconds, how many passes through the line do not sleep, and how many then do.
const sleepVariable = "WINDTUNNEL_SLEEP_"

// collectVariable is set in the environment if each sleep begins with garbage collections. A single collection would
// not empty a sync.Pool.
const collectVariable = "WINDTUNNEL_COLLECT"

// sleepFunction is the source of the function that an inserted sleep calls; %[1]d is the number of the sleep. It sleeps
// in real time even in a test that has virtual time. There, time.Sleep would never end if its caller holds a lock for
// which another goroutine waits.
const sleepFunction = `

var windtunnelSleeps%[1]d windtunnelAtomic.Int64

func windtunnelSleep%[1]d() {
	setting, _ := windtunnelSyscall.Getenv("%[2]s%[1]d")
	numbers, n := [3]int64{}, 0
	for _, digit := range setting {
		if digit == ' ' {
			n++
		} else {
			numbers[n] = numbers[n]*10 + int64(digit-'0')
		}
	}
	length, skip, times := numbers[0], numbers[1], numbers[2]
	if length == 0 {
		return
	}
	if pass := windtunnelSleeps%[1]d.Add(1); pass > skip && pass <= skip+times {
		if _, collects := windtunnelSyscall.Getenv("%[3]s"); collects {
			windtunnelRuntime.GC()
			windtunnelRuntime.GC()
		}
		%[4]s
	}
}
`

// realSleep returns the statements that block a thread for length ms. Only Linux has syscall.Nanosleep.
func realSleep() string {
	if portable.On { // a build that cannot use the features of Linux
		return "windtunnelRuntime.SeededSleep(length * 1000000)"
	}
	return `left := windtunnelSyscall.NsecToTimespec(length * 1000000)
		for windtunnelSyscall.Nanosleep(&left, &left) == windtunnelSyscall.EINTR {
		}`
}

// insertion is a text to insert into a file.
type insertion struct {
	at   token.Pos
	text string
}

// insert returns the source file with the sleep. No line moves.
func (s sleep) insert(text []byte) ([]byte, error) {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "", text, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	insertions := s.place(s.find(files, file))
	if len(insertions) == 0 {
		return nil, errNoPlace
	}
	if !bytes.Contains(text, []byte("windtunnelSyscall ")) { // Imports follow the package clause on its line.
		imports := `; import windtunnelSyscall "syscall"; import windtunnelAtomic "sync/atomic"` +
			`; import windtunnelRuntime "runtime"`
		insertions = slices.Insert(insertions, 0, insertion{file.Name.End(), imports})
	}
	var changed bytes.Buffer
	done := 0
	for _, i := range insertions {
		at := files.Position(i.at).Offset
		changed.Write(text[done:at])
		changed.WriteString(i.text)
		done = at
	}
	changed.Write(text[done:])
	fmt.Fprintf(&changed, sleepFunction, s.number, sleepVariable, collectVariable, realSleep())
	late := fmt.Sprintf("windtunnelLate%d", s.number)
	if bytes.Contains(changed.Bytes(), []byte(late+"(")) { // Modules for Go before 1.18 have no type parameters.
		fmt.Fprintf(&changed, "\nfunc %s[T any](value T) T {\n\twindtunnelSleep%d()\n\treturn value\n}\n",
			late, s.number)
	}
	return changed.Bytes(), nil
}

// find returns the statements of a file at the sleep's line.
func (s sleep) find(files *token.FileSet, file *ast.File) statements {
	covers := func(n ast.Node) bool {
		return files.Position(n.Pos()).Line <= s.line && s.line <= files.Position(n.End()).Line
	}
	var found statements
	ast.Inspect(file, func(n ast.Node) bool {
		var list []ast.Stmt
		switch n := n.(type) {
		case *ast.FuncDecl:
			if n.Body != nil && covers(n.Body) {
				found.function = n.Body
			}
		case *ast.BlockStmt:
			list = n.List
		case *ast.CaseClause:
			list = n.Body
		case *ast.CommClause:
			list = n.Body
		case *ast.FuncLit:
			if covers(n.Body) {
				found.function = n.Body
				// Forget the statement around the literal: an operation at the closing brace belongs to a deferred
				// call.
				if files.Position(n.Pos()).Line < s.line {
					found.innermost = nil
				}
			}
			if files.Position(n.Pos()).Line == s.line {
				found.literal = n
			}
		}
		for _, statement := range list {
			_, sends := statement.(*ast.CommClause) // Nothing can precede the case of a select.
			_, compares := statement.(*ast.CaseClause)
			if covers(statement) && !sends && !compares {
				found.innermost = statement
			}
		}
		return true
	})
	return found
}

// place returns the insertions, in file order, that make the goroutine sleep at the line, or nil if that is
// impossible.
func (s sleep) place(at statements) []insertion {
	call := fmt.Sprintf("windtunnelSleep%d()", s.number)
	_, returns := at.innermost.(*ast.ReturnStmt)
	if s.where == atEnd {
		return afterStarted(at.innermost, call)
	}
	if deferred := s.deferred(at); deferred != nil {
		if s.where == after { // Deferred calls run in reverse order.
			return []insertion{{deferred.Pos(), "defer " + call + "; "}}
		}
		return []insertion{{deferred.End(), "; defer " + call}}
	}
	started, starts := at.innermost.(*ast.GoStmt)
	switch {
	case at.innermost == nil:
		return nil
	case s.where == inGoroutine && at.literal != nil:
		return []insertion{{at.literal.Body.Lbrace + 1, call + "; "}}
	case s.where == inGoroutine && starts && len(started.Call.Args) == 0:
		return []insertion{{started.Call.Pos(), "func() { " + call + "; "}, {started.Call.End(), " }()"}}
	case s.where == inGoroutine:
		return nil
	case returns && s.where == after && len(s.calls(at.innermost)) == 0:
		return nil
	case returns && s.where == after:
		return []insertion{{at.innermost.Pos(), "defer " + call + "; "}}
	case s.where == after, starts:
		return []insertion{{at.innermost.End(), "; " + call}}
	}
	if body := loopBody(at.innermost); body != nil { // The line also runs after each iteration.
		return []insertion{{at.innermost.Pos(), call + "; "}, {body.Rbrace, "; " + call + " "}}
	}
	if argument := s.argument(at.innermost); argument != nil && !s.simple {
		return []insertion{{argument.Pos(), fmt.Sprintf("windtunnelLate%d(", s.number)}, {argument.End(), ")"}}
	}
	return []insertion{{at.innermost.Pos(), call + "; "}}
}

// afterStarted returns the insertions that add a call to the end of the function which a statement passes to
// WaitGroup.Go. It returns nil for any other statement.
func afterStarted(statement ast.Stmt, call string) []insertion {
	if statement == nil {
		return nil
	}
	calls := sleep{method: "Go"}.calls(statement)
	if len(calls) == 0 || len(calls[0].Args) != 1 {
		return nil
	}
	started := calls[0].Args[0]
	return []insertion{
		{started.Pos(), "func(f func()) func() { return func() { f(); " + call + " } }("}, {started.End(), ")"},
	}
}

// calls returns the calls of the method in a statement.
func (s sleep) calls(statement ast.Stmt) []*ast.CallExpr {
	var calls []*ast.CallExpr
	ast.Inspect(statement, func(n ast.Node) bool {
		if call, ok := n.(*ast.CallExpr); ok {
			if called, ok := call.Fun.(*ast.SelectorExpr); ok && called.Sel.Name == s.method {
				calls = append(calls, call)
			}
		}
		return true
	})
	return calls
}

// argument returns the last argument of the statement's only call of s.method, if that argument contains a call. In
// n.Store(n.Load() + 1), the sleep belongs between Load and Store.
func (s sleep) argument(statement ast.Stmt) ast.Expr {
	calls := s.calls(statement)
	if len(calls) != 1 || len(calls[0].Args) == 0 || calls[0].Ellipsis.IsValid() {
		return nil
	}
	last := calls[0].Args[len(calls[0].Args)-1]
	if _, literal := last.(*ast.FuncLit); literal {
		return nil
	}
	inner := false
	ast.Inspect(last, func(n ast.Node) bool {
		_, ok := n.(*ast.CallExpr)
		inner = inner || ok
		return true
	})
	if !inner {
		return nil
	}
	return last
}

// loopBody returns the body of a statement that is a loop, or nil.
func loopBody(statement ast.Stmt) *ast.BlockStmt {
	switch loop := statement.(type) {
	case *ast.ForStmt:
		return loop.Body
	case *ast.RangeStmt:
		return loop.Body
	}
	return nil
}

// deferred returns the defer statement whose call runs at the line when its function returns, or nil. If exactly one
// defer statement calls s.method, that statement is the result. Otherwise, if the line is the closing brace of the
// function, the delayed operation must be in some deferred call. deferred then picks the call that runs first, or the
// call that runs last if the sleep belongs after the operation.
func (s sleep) deferred(at statements) *ast.DeferStmt {
	_, returns := at.innermost.(*ast.ReturnStmt)
	ends := at.innermost == nil || returns && len(s.calls(at.innermost)) == 0
	if at.function == nil || s.where == inGoroutine || !ends {
		return nil
	}
	var all, calling []*ast.DeferStmt
	ast.Inspect(at.function, func(n ast.Node) bool {
		if statement, ok := n.(*ast.DeferStmt); ok {
			all = append(all, statement)
			called, ok := statement.Call.Fun.(*ast.SelectorExpr)
			builtin, isName := statement.Call.Fun.(*ast.Ident)
			if ok && called.Sel.Name == s.method || isName && builtin.Name == "close" && s.method == "" && !returns {
				calling = append(calling, statement)
			}
		}
		_, other := n.(*ast.FuncLit)
		return !other
	})
	switch {
	case len(calling) == 1:
		return calling[0]
	case len(all) == 0 || returns:
		return nil
	case s.where == after:
		return all[0]
	}
	return all[len(all)-1]
}
