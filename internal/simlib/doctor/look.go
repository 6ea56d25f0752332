package doctor

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/vet"
	"github.com/windtunnel/windtunnel/sim/check"
)

// suspect is a use of something that the determinism linter simvet bans, and its distance from "the event": the first
// event at which two runs of one seed differ. "The stack" is the call stack of that event.
type suspect struct {
	cause   vet.Cause
	place   string // file:line
	what    string // what the code uses; empty if that is not known
	message string
	flows   bool // the suspect's value may have reached the event
	reads   bool // the suspect is a variable that this line only reads
	depth   int  // see source.depths
	lines   int  // distance from the line on the stack; negative if the suspect follows that line
}

// findSuspects returns the suspects, nearest first. If a run depends on the earlier runs in its process, only shared
// state is suspect; otherwise everything except shared state is.
func (c Case) findSuspects(r *repeated, stack []check.Place) []suspect {
	var near []suspect
	var sources []*source
	for _, folder := range folders(stack) {
		findings, err := vet.Everything(folder, ".", true)
		if err != nil && len(findings) == 0 {
			continue // the package's source is not available, or has changed
		}
		source := readSource(folder)
		sources = append(sources, source)
		for _, finding := range findings {
			near = append(near, source.suspects(finding, stack)...)
		}
	}
	near = append(near, suspectsInDependencies(sources, stack)...)
	near = slices.DeleteFunc(near, func(s suspect) bool {
		return (s.cause == vet.SharedState) != r.dependsOnEarlierRuns()
	})
	if len(near) == 0 && r.dependsOnEarlierRuns() && len(stack) > 0 {
		near = []suspect{{cause: vet.SharedState, place: stack[0].Short,
			message: "no package variable is used near: is it a variable around the body, or a cache?"}}
	}
	slices.SortStableFunc(near, func(a, b suspect) int {
		return cmp.Or(compareBool(a.reads, b.reads), compareBool(b.flows, a.flows),
			cmp.Compare(a.depth, b.depth), cmp.Compare(distance(a.lines), distance(b.lines)))
	})
	return slices.CompactFunc(near, func(a, b suspect) bool {
		return a.place == b.place && a.cause == b.cause
	})
}

// compareBool orders false before true.
func compareBool(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

// distance converts suspect.lines to a sort key. Lines before the line on the stack come first, because they have
// already run.
func distance(lines int) int {
	if lines < 0 {
		return 1000 - lines
	}
	return lines
}

func folders(stack []check.Place) []string {
	var all []string
	for _, place := range stack {
		if folder := filepath.Dir(place.File); !slices.Contains(all, folder) {
			all = append(all, folder)
		}
	}
	return all
}

// source holds the functions of a package.
type source struct {
	fset      *token.FileSet
	folder    string
	functions []*function
	imports   map[string]string // paths, by the names that files of the package use for them
	// Names that calling packages use on the way to the event; nil if this package is on the stack.
	called map[string]bool
}

type function struct {
	name        string
	file        string              // path
	first, last int                 // lines
	uses        map[string][]int    // names, and the lines on which they occur
	flow        flow                // the data flow between the function's lines
	selects     map[string][]string // for each x, the names y of its selectors x.y
}

func readSource(folder string) *source {
	s := &source{fset: token.NewFileSet(), folder: folder, imports: map[string]string{}}
	files, _ := filepath.Glob(filepath.Join(folder, "*.go")) // the pattern is valid
	for _, path := range files {
		file, err := parser.ParseFile(s.fset, path, nil, parser.SkipObjectResolution)
		if err != nil {
			continue
		}
		for _, spec := range file.Imports {
			imported, _ := strconv.Unquote(spec.Path.Value) // the path is valid, since the file was parsed
			name := packageName(imported)
			if spec.Name != nil {
				name = spec.Name.Name
			}
			s.imports[name] = imported
		}
		for _, declared := range file.Decls {
			if f, ok := declared.(*ast.FuncDecl); ok {
				s.functions = append(s.functions, s.function(f, path))
			}
		}
	}
	return s
}

func (s *source) function(f *ast.FuncDecl, path string) *function {
	read := &function{
		name: f.Name.Name, file: path, uses: make(map[string][]int), flow: readFlow(s.fset, f),
		selects: make(map[string][]string),
		first:   s.fset.Position(f.Pos()).Line, last: s.fset.Position(f.End()).Line,
	}
	ast.Inspect(f, func(n ast.Node) bool {
		if id, ok := n.(*ast.Ident); ok && id != f.Name {
			read.uses[id.Name] = append(read.uses[id.Name], s.fset.Position(id.Pos()).Line)
		}
		if selector, ok := n.(*ast.SelectorExpr); ok {
			if of, ok := selector.X.(*ast.Ident); ok {
				read.selects[of.Name] = append(read.selects[of.Name], selector.Sel.Name)
			}
		}
		return true
	})
	for _, parameter := range f.Type.Params.List {
		for _, name := range parameter.Names {
			delete(read.uses, name.Name) // the parameter shadows a package-level name
		}
	}
	return read
}

// depths returns the distance of each function from the event. The functions on the stack are nearest, innermost first,
// each followed by the functions whose results reach its line on the stack. Then come the other functions that lead to
// the event, and their callees. Functions that are not reached are missing. Calls are identified only by name.
func (s *source) depths(stack []check.Place) map[*function]int {
	depths := make(map[*function]int)
	var reached []*function
	reach := func(f *function, depth int) {
		if _, known := depths[f]; !known {
			depths[f] = depth
			reached = append(reached, f)
		}
	}
	for i, place := range stack {
		for _, f := range s.functions {
			if f.contains(place) {
				reach(f, 2*i)
			}
		}
	}
	for i, place := range stack {
		for _, f := range reached[:len(reached):len(reached)] {
			if !f.contains(place) {
				continue
			}
			_, names := f.flow.sourcesOf(place.Line)
			for _, called := range s.functions {
				if names[called.name] {
					reach(called, 2*i+1)
				}
			}
		}
	}
	for _, f := range s.functions {
		if s.called[f.name] {
			reach(f, 2*len(stack)+1)
		}
	}
	for i := 0; i < len(reached); i++ {
		called := reached[i].namesLeadingTo(stack)
		for _, f := range s.functions {
			if called[f.name] {
				reach(f, max(depths[reached[i]]+1, 2*len(stack)))
			}
		}
	}
	return depths
}

// namesLeadingTo returns the names in a function that lead to the event. If the function is not on the stack, these
// are all its names.
func (f *function) namesLeadingTo(stack []check.Place) map[string]bool {
	leading := make(map[string]bool)
	if !f.containsAny(stack) {
		for name := range f.uses {
			leading[name] = true
		}
	}
	for _, place := range stack {
		if f.contains(place) {
			_, names := f.flow.sourcesOf(place.Line)
			maps.Copy(leading, names)
		}
	}
	return leading
}

// suspects returns the reachable lines that a finding concerns: its own line, or the uses of an import or
// package variable.
func (s *source) suspects(finding vet.Finding, stack []check.Place) []suspect {
	path := finding.Position.Filename
	if !filepath.IsAbs(path) {
		path = filepath.Join(s.folder, path)
	}
	if finding.Cause() == "" {
		return nil
	}
	name, imported := finding.Declared() // the package variable or import that the finding is about, if any
	used := name != ""
	var found []suspect
	for f, depth := range s.depths(stack) {
		lines := []int{finding.Position.Line}
		if used {
			lines = f.uses[name]
		}
		if f.file != path && (imported || !used) {
			continue
		}
		for _, line := range lines {
			if line < f.first || line > f.last {
				continue
			}
			found = append(found, suspect{
				cause: finding.Cause(), what: finding.What(), message: finding.Message,
				depth: depth, lines: nearest(f, line, stack),
				place: shortPath(stack, f.file) + ":" + strconv.Itoa(line), flows: f.flows(line, stack),
				reads: used && !imported && !slices.Contains(f.flow.changes[name], line),
			})
		}
	}
	return found
}

// flows reports whether the effect of a line in a reached function may have reached the event.
func (f *function) flows(line int, stack []check.Place) bool {
	for _, place := range stack {
		if f.contains(place) {
			if lines, _ := f.flow.sourcesOf(place.Line); lines[line] {
				return true
			}
		}
	}
	return !f.containsAny(stack)
}

func (f *function) contains(place check.Place) bool {
	return filepath.ToSlash(f.file) == place.File && f.first <= place.Line && place.Line <= f.last
}

func (f *function) containsAny(stack []check.Place) bool {
	return slices.ContainsFunc(stack, f.contains)
}

// nearest returns the distance between a line of a function and the function's line on the stack.
func nearest(f *function, line int, stack []check.Place) int {
	for _, place := range stack {
		if f.contains(place) {
			return place.Line - line
		}
	}
	return 0
}

// shortPath returns the name of a file relative to its module, as on the stack.
func shortPath(stack []check.Place, path string) string {
	path = filepath.ToSlash(path) // as the compiler records it
	for _, place := range stack {
		if filepath.Dir(place.File) == filepath.Dir(path) {
			file := place.Short[:strings.LastIndexByte(place.Short, ':')]
			return filepath.ToSlash(filepath.Join(filepath.Dir(file), filepath.Base(path)))
		}
	}
	for _, place := range stack {
		file := place.Short[:strings.LastIndexByte(place.Short, ':')]
		if inside, same := strings.CutPrefix(path, strings.TrimSuffix(place.File, file)); same && inside != path {
			return inside
		}
	}
	if _, dependency, cached := strings.Cut(path, "/pkg/mod/"); cached {
		return dependency
	}
	return path
}
