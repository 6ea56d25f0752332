package vet

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Quick reads the files of a folder, with tests, and reports what makes the runs of a World differ. It examines the
// functions that take a core.Env, and their callees. There it finds banned symbols, go statements, and uses of package
// variables that are initialized with a random number or the time. It takes milliseconds, because it needs no types, so
// a failing test can afford to call it for a hint. [Check] also finds locks, channels, the order of maps and shared
// state.
func Quick(folder string) []Finding { return quickFindings(folder, "") }

// quickFindings is Quick for the code that a function reaches, or for all code if function is empty.
func quickFindings(folder, function string) []Finding {
	paths, _ := filepath.Glob(filepath.Join(folder, "*.go")) // the pattern is valid
	q := quick{fset: token.NewFileSet(), drawn: map[string]report{}, used: map[string]bool{}}
	var files []untypedFile
	for _, path := range paths {
		if parsed, err := parser.ParseFile(q.fset, path, nil, parser.ParseComments); err == nil {
			files = append(files, untypedFile{parsed, importNames(parsed)})
		}
	}
	for _, f := range files {
		q.drawnVariables(f)
	}
	var all, tasks []code
	for _, f := range files {
		all = append(all, code{f, f.File})
	}
	if function != "" {
		all = reachedFrom([]code{{Node: ast.NewIdent(function)}}, files)
	}
	for _, c := range all {
		for _, body := range c.file.tasks(c.Node) {
			tasks = append(tasks, code{c.file, body})
		}
	}
	for _, c := range reachedFrom(tasks, files) {
		q.examine(c)
	}
	for name, found := range q.drawn { // the map's order does not matter: the reports are sorted below
		if q.used[name] {
			q.reports = append(q.reports, found)
		}
	}
	slices.SortFunc(q.reports, func(a, b report) int { return int(a.pos) - int(b.pos) })
	var findings []Finding
	for _, r := range slices.Compact(q.reports) {
		position := q.fset.Position(r.pos)
		position.Filename = filepath.Base(position.Filename)
		findings = append(findings, r.finding(position))
	}
	return findings
}

// quick is the state of one call of Quick.
type quick struct {
	fset    *token.FileSet
	drawn   map[string]report // package variables whose value differs from process to process
	used    map[string]bool   // names in functions that take a core.Env
	reports []report
}

type untypedFile struct {
	*ast.File
	imports map[string]string // paths, by the names that the file uses for them
}

func importNames(file *ast.File) map[string]string {
	names := map[string]string{}
	for _, spec := range file.Imports {
		path, _ := strconv.Unquote(spec.Path.Value) // the path is valid, since the file was parsed
		name := path[strings.LastIndexByte(path, '/')+1:]
		if len(name) > 1 && strings.TrimRight(name, "0123456789") == "v" {
			name = filepath.Base(filepath.Dir(path))
		}
		if spec.Name != nil {
			name = spec.Name.Name
		}
		names[name] = path
	}
	return names
}

// drawnVariables adds to q.drawn the package variables that are initialized with a random number or the time.
func (q *quick) drawnVariables(f untypedFile) {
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

func (q *quick) drawnVariable(f untypedFile, spec *ast.ValueSpec, i int, value ast.Expr) {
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

// examine reports what is banned in code that tasks run.
func (q *quick) examine(c code) {
	exceptions := exceptionsIn(q.fset, c.file.File)
	report := func(n ast.Node, found violation) {
		line := q.fset.Position(n.Pos()).Line
		if !slices.ContainsFunc(exceptions, func(x *exception) bool { return x.line == line }) {
			q.reports = append(q.reports, report{n.Pos(), found})
		}
	}
	ast.Inspect(c.Node, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Ident:
			q.used[n.Name] = true
		case *ast.GoStmt:
			report(n, goStatement())
		default:
			if b, symbol, banned := c.file.banned(n); banned {
				report(n, b.usedAs(symbol))
			}
		}
		return true
	})
}

// tasks returns the bodies of the outermost functions in a part of the file that take a core.Env.
func (f untypedFile) tasks(part ast.Node) (bodies []*ast.BlockStmt) {
	ast.Inspect(part, func(n ast.Node) bool {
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

func (f untypedFile) isEnv(t ast.Expr) bool { return f.importedAs(t) == corePath+".Env" }

// importedAs returns the name of what a node selects from an imported package, such as "net/http.Get", or "".
func (f untypedFile) importedAs(n ast.Node) string {
	if selector, ok := n.(*ast.SelectorExpr); ok {
		if of, ok := selector.X.(*ast.Ident); ok && f.imports[of.Name] != "" {
			return f.imports[of.Name] + "." + selector.Sel.Name
		}
	}
	return ""
}

// corePath is the package that declares Env.
const corePath = "github.com/windtunnel/windtunnel/core"

// banned returns the ban that applies to the symbol which a syntax node uses. It ignores bans of symbols that cannot
// make runs differ.
func (f untypedFile) banned(n ast.Node) (b ban, symbol string, banned bool) {
	symbol = cmp.Or(f.importedAs(n), f.timeoutOfClient(n), f.methodOfLibrary(n))
	if symbol == "" || slices.Contains(allowedSymbols(), symbol) {
		return ban{}, "", false
	}
	path, all := symbol[:strings.LastIndexByte(symbol, '.')], bannedSymbols()
	if at := slices.IndexFunc(all, func(b ban) bool { return b.symbol == symbol || b.symbol == path+".*" }); at >= 0 {
		b, banned = all[at], true
	} else {
		b, banned = importBan(path)
	}
	isHarmless := slices.Contains([]reason{reasonLock, reasonWait, reasonOutput, reasonCoroutine}, b.why) ||
		strings.HasPrefix(symbol, "context.WithCancel")
	return b, symbol, banned && !isHarmless
}

// timeoutOfClient returns clientTimeout if a node is a literal of an http.Client with that field.
func (f untypedFile) timeoutOfClient(n ast.Node) string {
	if literal, ok := n.(*ast.CompositeLit); ok && f.importedAs(literal.Type) == "net/http.Client" {
		for _, element := range literal.Elts {
			if field, ok := element.(*ast.KeyValueExpr); ok && types.ExprString(field.Key) == "Timeout" {
				return clientTimeout
			}
		}
	}
	return ""
}

// methodOfLibrary returns the banned method that a syntax node calls, or "". Without type information, it matches by
// name against the banned methods of the libraries that the file imports. The Wait methods of package core are told
// apart by their arguments: core.Signal.Wait has two, and core.Group.Wait has none.
func (f untypedFile) methodOfLibrary(n ast.Node) string {
	call, ok := n.(*ast.CallExpr)
	if !ok {
		return ""
	}
	method, ok := call.Fun.(*ast.SelectorExpr)
	if !ok || f.importedAs(method) != "" || method.Sel.Name == "Wait" && len(call.Args) != 1 {
		return ""
	}
	for _, spec := range f.Imports {
		for _, b := range libraryBans() {
			isOfImport := strings.HasPrefix(b.symbol, "(*"+strings.Trim(spec.Path.Value, `"`)+".")
			if isOfImport && strings.HasSuffix(b.symbol, ")."+method.Sel.Name) {
				return b.symbol
			}
		}
	}
	return ""
}
