package mutate

import (
	"context"
	"encoding/json"
	"fmt"
	"go/ast"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// Building takes longer than judging, so mutants that the same package judges share a binary. It has the body of each
// changed function once for each mutant that changes it, and an environment variable says which mutant is active:
//
//	func (q *queue) push(x int) {
//		if mutant3 { q.last = x } else { q.all = append(q.all, x) }
//	}
//
// Comments of the kind /*line :12:5*/ keep the positions that the program has otherwise. A mutant that changes anything
// but bodies, or that does not build with the others, is built on its own.

// activeVariable names the mutant that is active in a shared binary.
const activeVariable = "WINDTUNNEL_MUTANT"

// program is a test binary. If several mutants share the binary, active is the ID of the mutant to turn on.
type program struct{ path, active string }

// group is the mutants that the tests of one package judge, and their shared binary.
type group struct {
	target target // which test binary judges them
	all    []Mutant

	build   sync.Once
	binary  string
	members map[string]bool // mutants in the binary, by id
	err     error
}

// groupByPackage returns the groups of at least two mutants that have to be judged, by package.
func (r *runner) groupByPackage(mutants []Mutant) map[target]*group {
	groups := map[target]*group{}
	for _, m := range mutants {
		if r.savedResults.hasAll(m, r.Config) { // All its results are known already.
			continue
		}
		name := r.targetOf(m)
		if groups[name] == nil {
			groups[name] = &group{target: name}
		}
		groups[name].all = append(groups[name].all, m)
	}
	for name, g := range groups {
		if len(g.all) == 1 {
			delete(groups, name)
		}
	}
	return groups
}

// sharedBinary returns the binary that a mutant shares with others, if there is one. The first call for a package
// builds it.
func (r *runner) sharedBinary(ctx context.Context, m Mutant) (p program, found bool, err error) {
	g := r.groups[r.targetOf(m)]
	if g == nil {
		return p, false, nil
	}
	g.build.Do(func() { g.err = r.buildGroup(ctx, g) })
	return program{g.binary, m.ID}, g.members[m.ID], g.err
}

// buildGroup builds the binary of a group, without the mutants that do not build or vet. Without a binary, each mutant
// is built on its own.
func (r *runner) buildGroup(ctx context.Context, g *group) error {
	dir, err := os.MkdirTemp(r.dir, "shared")
	if err != nil {
		return err
	}
	var combined *combination
	for left := g.all; ; {
		combined, err = combine(r.Root, left)
		if err != nil || len(combined.mutants) < 2 {
			return err
		}
		overlay, err := combined.write(dir, true)
		if err != nil {
			return err
		}
		output, err := r.vetAll(ctx, overlay, combined.mutants...)
		if err == nil {
			break
		}
		wrong := map[string]bool{}
		for _, found := range markedLine.FindAllStringSubmatch(output, -1) {
			wrong[found[1]] = true
		}
		before := len(combined.mutants)
		left = slices.DeleteFunc(combined.mutants, func(m Mutant) bool { return wrong[m.ID] })
		if len(left) == before {
			return nil // the errors name no mutant, so each is built on its own
		}
	}
	overlay, err := combined.write(dir, false)
	if err != nil {
		return err
	}
	binary := filepath.Join(dir, "mutants.test")
	if err := r.build(ctx, g.target, overlay, binary); err != nil {
		return nil //nolint:nilerr // without a shared binary, each mutant is built on its own
	}
	g.binary, g.members = binary, map[string]bool{}
	for _, m := range combined.mutants {
		g.members[m.ID] = true
	}
	return nil
}

// combination is the files that several mutants change.
type combination struct {
	root    string
	mutants []Mutant // only the mutants that change nothing but function bodies
	files   map[string]*combinedFile
}

// combinedFile is one source file of a combination.
type combinedFile struct {
	text    string
	parsed  parsed
	bodies  []*changedBody
	imports []string // the imports that the mutants' edits need
}

// changedBody is the body of a function, without its braces, and the changes by each mutant.
type changedBody struct {
	start, end int
	patches    map[int][]patch // by index of the mutant
}

// combine finds the bodies that the mutants change. Mutants that change anything else, or do not apply, are left out.
func combine(root string, mutants []Mutant) (*combination, error) {
	c := &combination{root: root, files: map[string]*combinedFile{}}
	for _, m := range mutants {
		bodies, patches, err := c.locate(m)
		if err != nil {
			return nil, err
		}
		if bodies == nil {
			continue
		}
		for i, e := range m.Edits {
			bodies[i].patches[len(c.mutants)] = append(bodies[i].patches[len(c.mutants)], patches[i])
			c.files[e.File].imports = append(c.files[e.File].imports, e.Imports...)
		}
		c.mutants = append(c.mutants, m)
	}
	return c, nil
}

// locate returns, for each edit of a mutant, the function body that it changes, and its patch. It returns no bodies if
// an edit does not apply, or is outside a function body.
func (c *combination) locate(m Mutant) (bodies []*changedBody, patches []patch, err error) {
	for _, e := range m.Edits {
		f, err := c.file(e.File)
		if err != nil || f == nil {
			return nil, nil, err
		}
		p, err := e.match(f.text)
		if err != nil {
			return nil, nil, nil //nolint:nilerr // it is reported when the mutant is built on its own
		}
		body := f.bodyAround(p)
		if body == nil {
			return nil, nil, nil
		}
		bodies, patches = append(bodies, body), append(patches, p)
	}
	return bodies, patches, nil
}

// file returns a file of the program; nil if it does not exist, or is not Go.
func (c *combination) file(name string) (*combinedFile, error) {
	if f, known := c.files[name]; known {
		return f, nil
	}
	text, err := os.ReadFile(filepath.Join(c.root, filepath.FromSlash(name)))
	if os.IsNotExist(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	f := &combinedFile{text: string(text)}
	if f.parsed, err = parse(f.text); err != nil {
		return nil, nil //nolint:nilerr // it is reported when the mutant is built on its own
	}
	c.files[name] = f
	return f, nil
}

// bodyAround returns the body of the function that has a patch in it; nil if there is none.
func (f *combinedFile) bodyAround(p patch) *changedBody {
	for _, decl := range f.parsed.file.Decls {
		function, is := decl.(*ast.FuncDecl)
		if !is || function.Body == nil {
			continue
		}
		start, end := f.parsed.offset(function.Body.Lbrace)+1, f.parsed.offset(function.Body.Rbrace)
		if p.start < start || p.end > end {
			continue
		}
		for _, b := range f.bodies {
			if b.start == start {
				return b
			}
		}
		b := &changedBody{start: start, end: end, patches: map[int][]patch{}}
		f.bodies = append(f.bodies, b)
		return b
	}
	return nil
}

// markedLine extracts a mutant's id from a compiler message about files that write has written with marked set.
var markedLine = regexp.MustCompile(`mutant-(\S+?)\.go:\d+`)

// write writes the combined files and a file for go build -overlay, and returns the path of the overlay file. If marked
// is set, line directives make the compiler's messages name the mutant instead of the source file.
func (c *combination) write(dir string, marked bool) (overlay string, err error) {
	replace := map[string]string{}
	for name, f := range c.files {
		if len(f.bodies) == 0 {
			continue
		}
		text, err := f.combined(name, c.mutants, marked)
		if err != nil {
			return "", fmt.Errorf("%s with several mutants: %w", name, err)
		}
		changed := filepath.Join(dir, fmt.Sprintf("_%d-%s", len(replace), filepath.Base(name)))
		if err := os.WriteFile(changed, []byte(text), 0o600); err != nil {
			return "", err
		}
		replace[filepath.Join(c.root, filepath.FromSlash(name))] = changed
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	overlay = filepath.Join(dir, "overlay.json")
	return overlay, os.WriteFile(overlay, text, 0o600)
}

// combined returns the text of a file with all variants of its bodies.
func (f *combinedFile) combined(name string, mutants []Mutant, marked bool) (string, error) {
	line := func(at int, mutant string) string {
		file, position := "", f.parsed.fset.Position(f.parsed.fset.File(f.parsed.file.FileStart).Pos(at))
		if marked {
			file = filepath.Base(name)
			if mutant != "" {
				file = "mutant-" + mutant + ".go"
			}
		}
		return fmt.Sprintf("/*line %s:%d:%d*/", file, position.Line, position.Column)
	}
	var changes []patch
	used := map[int]bool{}
	for _, b := range f.bodies {
		var text strings.Builder
		for i, m := range mutants {
			if len(b.patches[i]) == 0 {
				continue
			}
			used[i] = true
			var patches []patch // in the body
			for _, p := range b.patches[i] {
				patches = append(patches, patch{p.start - b.start, p.end - b.start, p.text})
			}
			body, err := replaceAll(f.text[b.start:b.end], patches)
			if err != nil {
				return "", err
			}
			fmt.Fprintf(&text, "if mutant%d_%s {%s%s\n} else ", i, identifier(name), line(b.start, m.ID), body)
		}
		if text.Len() == 0 {
			continue
		}
		fmt.Fprintf(&text, "{%s%s\n}%s", line(b.start, ""), f.text[b.start:b.end], line(b.end, ""))
		changes = append(changes, patch{b.start, b.end, text.String()})
	}
	if len(changes) == 0 {
		return f.text, nil
	}
	end := f.parsed.offset(f.parsed.file.Name.End())
	changes = append(changes, patch{end, end, "; import mutantOS \"os\""})
	text, err := replaceAll(f.text, changes)
	if err != nil {
		return "", err
	}
	for i, m := range mutants {
		if used[i] {
			text += fmt.Sprintf("\nvar mutant%d_%s = mutantOS.Getenv(%q) == %q\n",
				i, identifier(name), activeVariable, m.ID)
		}
	}
	return fixImports(f.text, text, f.imports)
}

var noIdentifier = regexp.MustCompile(`[^A-Za-z0-9]`)

// identifier turns a file's name into a part of a Go identifier. It keeps the variables of one mutant distinct if
// several files of a package declare one.
func identifier(file string) string { return noIdentifier.ReplaceAllString(filepath.Base(file), "_") }
