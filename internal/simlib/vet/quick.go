package vet

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Quick reads the files of a folder, with tests, and reports the commonest mistakes in the tasks of a World: native
// timers, go statements and random numbers in functions that take a core.Env, and package variables that these
// functions use and that are drawn when the process starts. It takes milliseconds, because it needs no types: a
// test can name the likely cause when something is odd. [Check] finds much more.
func Quick(folder string) []Finding {
	paths, _ := filepath.Glob(filepath.Join(folder, "*.go")) // the pattern is valid
	q := quick{fset: token.NewFileSet(), drawn: map[string]report{}, used: map[string]bool{}}
	var files []quickFile
	for _, path := range paths {
		if parsed, err := parser.ParseFile(q.fset, path, nil, parser.ParseComments); err == nil {
			files = append(files, quickFile{parsed, importNames(parsed)})
		}
	}
	for _, f := range files {
		q.drawnVariables(f)
	}
	for _, f := range files {
		q.tasks(f)
	}
	for name, found := range q.drawn { // the map's order does not matter: the reports are sorted below
		if q.used[name] {
			q.reports = append(q.reports, found)
		}
	}
	slices.SortFunc(q.reports, func(a, b report) int { return int(a.pos) - int(b.pos) })
	var findings []Finding
	for _, r := range q.reports {
		position := q.fset.Position(r.pos)
		position.Filename = filepath.Base(position.Filename)
		findings = append(findings, r.finding(position))
	}
	return findings
}

type quick struct {
	fset    *token.FileSet
	drawn   map[string]report // package variables whose value differs from process to process
	used    map[string]bool   // names in functions that take a core.Env
	reports []report
}

type quickFile struct {
	*ast.File
	imports map[string]string // paths, by the names that the file uses for them
}

func importNames(file *ast.File) map[string]string {
	names := map[string]string{}
	for _, spec := range file.Imports {
		path, _ := strconv.Unquote(spec.Path.Value) // the path is valid, since the file was parsed
		name := path[strings.LastIndexByte(path, '/')+1:]
		if name == "v2" {
			name = filepath.Base(filepath.Dir(path))
		}
		if spec.Name != nil {
			name = spec.Name.Name
		}
		names[name] = path
	}
	return names
}

// drawnVariables collects the package variables that are initialized with a random number or the time.
func (q *quick) drawnVariables(f quickFile) {
	for _, declared := range f.Decls {
		variables, ok := declared.(*ast.GenDecl)
		if !ok || variables.Tok != token.VAR {
			continue
		}
		for _, spec := range variables.Specs {
			for i, value := range spec.(*ast.ValueSpec).Values {
				q.drawnVariable(f, spec.(*ast.ValueSpec), i, value)
			}
		}
	}
}

func (q *quick) drawnVariable(f quickFile, spec *ast.ValueSpec, i int, value ast.Expr) {
	ast.Inspect(value, func(n ast.Node) bool {
		if _, isFunction := n.(*ast.FuncLit); isFunction {
			return false
		}
		b, symbol, banned := f.banned(n)
		if banned && (b.why == reasonRandomness || b.why == reasonClock) {
			name := spec.Names[min(i, len(spec.Names)-1)]
			why := reason(symbol + " decides it when the process starts, before the seed, so the test is not " +
				"deterministic: processes differ")
			q.drawn[name.Name] = report{name.Pos(), variableViolation(name.Name, b.instead, why)}
		}
		return true
	})
}

// tasks examines the functions that take a core.Env.
func (q *quick) tasks(f quickFile) {
	exceptions := exceptionsIn(q.fset, f.File)
	for _, task := range f.tasks() {
		ast.Inspect(task, func(n ast.Node) bool {
			var found violation
			switch n := n.(type) {
			case *ast.Ident:
				q.used[n.Name] = true
			case *ast.GoStmt:
				found = goStatement()
			default:
				if b, symbol, banned := f.banned(n); banned {
					found = b.usedAs(symbol)
				}
			}
			excused := found != (violation{}) && slices.ContainsFunc(exceptions, func(x *exception) bool {
				return x.line == q.fset.Position(n.Pos()).Line
			})
			if found != (violation{}) && !excused {
				q.reports = append(q.reports, report{n.Pos(), found})
			}
			return true
		})
	}
}

// tasks returns the bodies of the outermost functions that take a core.Env.
func (f quickFile) tasks() (bodies []*ast.BlockStmt) {
	ast.Inspect(f.File, func(n ast.Node) bool {
		kind, body := (*ast.FuncType)(nil), (*ast.BlockStmt)(nil)
		switch n := n.(type) {
		case *ast.FuncDecl:
			kind, body = n.Type, n.Body
		case *ast.FuncLit:
			kind, body = n.Type, n.Body
		}
		if body == nil || !slices.ContainsFunc(kind.Params.List, func(p *ast.Field) bool { return f.isEnv(p.Type) }) {
			return true
		}
		bodies = append(bodies, body)
		return false
	})
	return bodies
}

func (f quickFile) isEnv(t ast.Expr) bool {
	selector, ok := t.(*ast.SelectorExpr)
	if !ok || selector.Sel.Name != "Env" {
		return false
	}
	of, ok := selector.X.(*ast.Ident)
	return ok && f.imports[of.Name] == corePath
}

// corePath is the package that declares Env.
const corePath = "github.com/windtunnel/windtunnel/core"

// banned returns the ban of a native clock, timer or random number that a node of the syntax selects.
func (f quickFile) banned(n ast.Node) (b ban, symbol string, banned bool) {
	selector, ok := n.(*ast.SelectorExpr)
	if !ok {
		return ban{}, "", false
	}
	of, ok := selector.X.(*ast.Ident)
	if !ok || f.imports[of.Name] == "" {
		return ban{}, "", false
	}
	path := f.imports[of.Name]
	symbol = path + "." + selector.Sel.Name
	if slices.Contains(allowedSymbols(), symbol) {
		return ban{}, "", false
	}
	for _, b := range quickBans() {
		if b.symbol == symbol || b.symbol == path || b.symbol == path+".*" {
			return b, symbol, true
		}
	}
	return ban{}, "", false
}

// quickBans returns the bans that Quick checks: native clocks, timers, randomness, and context cancellation other than
// context.WithCancel. In a task, these have no effect or a nondeterministic one.
func quickBans() []ban {
	all := slices.Concat(clocks(), cancellations(), randomnessAndRuntime(), bannedImports())
	return slices.DeleteFunc(all, func(b ban) bool {
		return b.why != reasonClock && b.why != reasonTimers && b.why != reasonRandomness &&
			(b.why != reasonCancel || strings.HasPrefix(b.symbol, "context.WithCancel"))
	})
}
