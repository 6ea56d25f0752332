package cover

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/base/gotool"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// Tested is a package whose tests are searched.
type Tested struct {
	Path   string // import path
	Module string // the folder of its module
}

// listed is a package as go list describes it.
type listed struct {
	ImportPath, Dir                    string
	Module                             struct{ Dir string }
	GoFiles, CgoFiles                  []string
	Imports, TestImports, XTestImports []string
}

// instrumenter is the state of Instrument.
type instrumenter struct {
	ctx      context.Context
	tool     string            // the cover tool
	scratch  string            // the folder for the instrumented files
	replace  map[string]string // the overlay's replacements: for each original path, the file to compile
	counters *Counters
}

// Instrument returns an overlay that adds coverage counters to the modules of the tested packages, except to their test
// files. tags are build tags. The files are written to scratch, and must exist as long as the overlay is used. Add
// scheduling points to the overlay only afterwards, because inserting them shifts the columns of the source.
func Instrument(
	ctx context.Context, o overlay.Overlay, tested []Tested, tags, scratch string,
) (overlay.Overlay, *Counters, error) {
	replace, err := gotool.ReadOverlay(o.File, ".")
	if err := errors.Join(err, os.MkdirAll(scratch, 0o700)); err != nil {
		return o, nil, err
	}
	tool, err := gotool.Output(o.Command(ctx, ".", "tool", "-n", "cover"))
	if err != nil {
		return o, nil, err
	}
	in := instrumenter{ctx, strings.TrimSpace(string(tool)), scratch, replace, &Counters{}}
	var modules []string
	for _, t := range tested {
		if t.Module == "" || strings.HasPrefix(t.Module, o.Toolchain.Modules+string(filepath.Separator)) {
			return o, nil, fmt.Errorf("%s is in no module that can be changed: search a copy of it", t.Path)
		}
		modules = append(modules, t.Module)
	}
	slices.Sort(modules)
	for _, module := range slices.Compact(modules) {
		packages, err := listPackages(ctx, o, module, tags)
		if err != nil {
			return o, nil, err
		}
		for _, p := range packages {
			searched := slices.Contains(tested, Tested{p.ImportPath, module})
			if err := in.addPackage(p, module, searched); err != nil {
				return o, nil, err
			}
		}
	}
	o.File, err = gotool.WriteOverlay(replace, scratch)
	return o, in.counters, err
}

// listPackages returns the packages of a module. A pattern with "..." misses packages in symlinked or hidden folders,
// so listPackages also follows the imports.
func listPackages(ctx context.Context, o overlay.Overlay, module, tags string) ([]listed, error) {
	const fields = "-json=ImportPath,Dir,Module,GoFiles,CgoFiles,Imports,TestImports,XTestImports"
	args := slices.Concat([]string{"list", "-e", "-deps", fields}, gotool.Build{Tags: tags}.Flags(), []string{"./..."})
	all, err := gotool.List[listed](o.Command(ctx, module, args...))
	all = slices.DeleteFunc(all, func(p listed) bool { return p.Module.Dir != module })
	slices.SortFunc(all, func(a, b listed) int { return cmp.Compare(a.ImportPath, b.ImportPath) })
	return all, err
}

func (in instrumenter) addPackage(p listed, module string, searched bool) error {
	added := pkg{path: p.ImportPath, imports: p.Imports, searched: searched}
	if searched {
		added.imports = slices.Concat(p.Imports, p.TestImports, p.XTestImports)
	}
	for _, name := range slices.Concat(p.GoFiles, p.CgoFiles) {
		path := filepath.Join(p.Dir, name)
		f, err := in.addFile(path)
		if err != nil {
			return err
		}
		f.name, f.shown = p.ImportPath+"/"+name, filepath.ToSlash(strings.TrimPrefix(path, module)[1:])
		added.files = append(added.files, f)
	}
	in.counters.packages = append(in.counters.packages, added)
	return nil
}

// addFile replaces a file by a copy with counters.
func (in instrumenter) addFile(path string) (file, error) {
	f := file{first: len(in.counters.ran)}
	source := cmp.Or(in.replace[path], path)
	original, err := os.ReadFile(source)
	if err != nil {
		return f, nil //nolint:nilerr // the compiler cannot read it either, and says so
	}
	positions := token.NewFileSet()
	syntax, err := parser.ParseFile(positions, path, original, parser.SkipObjectResolution)
	if err != nil {
		return f, in.replaceFile(path, gotool.Unbuildable(original, err))
	}
	counted, err := in.runTool(source)
	if err != nil {
		return f, err
	}
	if f.blocks, err = blocksOf(counted); err != nil || len(f.blocks) == 0 {
		return f, err
	}
	if f.first+len(f.blocks) > shm.MaxBlocks {
		return f, fmt.Errorf("the modules have more than %d blocks of code", shm.MaxBlocks)
	}
	f.functions = functionsOf(positions, syntax, f.blocks)
	text, err := withCalls(counted, f.first)
	if err != nil {
		return f, fmt.Errorf("%s: %w", path, err)
	}
	in.counters.ran = append(in.counters.ran, make([]bool, len(f.blocks))...)
	return f, in.replaceFile(path, text)
}

func (in instrumenter) replaceFile(path string, text []byte) error {
	in.replace[path] = filepath.Join(in.scratch, fmt.Sprintf("%x.go", sha256.Sum256([]byte(path))))
	return os.WriteFile(in.replace[path], text, 0o600)
}

// coverIdentifier is the name under which the cover tool declares the counters of a file. withCalls reuses it as the
// name of an import.
const coverIdentifier = "windtunnel_cover_"

func (in instrumenter) runTool(path string) ([]byte, error) {
	return gotool.Output(exec.CommandContext(in.ctx, in.tool, "-mode=set", "-var="+coverIdentifier, path))
}

// These patterns match what the cover tool adds: a line directive, a statement in each block, and a declaration with
// the position and the number of statements of each block.
var (
	counter     = regexp.MustCompile(coverIdentifier + `\.Count\[(\d+)\] = 1`)
	declaration = []byte("\nvar " + coverIdentifier + " = struct {")
	rangeRow    = regexp.MustCompile(`(?m)^\t\t(\d+), (\d+), (0x[0-9a-f]+), // \[\d+\]$`)
	countRow    = regexp.MustCompile(`(?m)^\t\t(\d+), // \d+$`)

	errOtherTool = errors.New("the output of go tool cover has a form that this version of windtunnel does not know")
)

// blocksOf reads the blocks from the output of the cover tool.
func blocksOf(counted []byte) ([]block, error) {
	code, table, ok := bytes.Cut(counted, declaration)
	ranges, counts := rangeRow.FindAllSubmatch(table, -1), countRow.FindAllSubmatch(table, -1)
	if !ok || len(ranges) != len(counts) || len(ranges) != len(counter.FindAllIndex(code, -1)) {
		return nil, errOtherTool
	}
	var blocks []block
	for i, row := range ranges {
		columns := number(row[3])
		blocks = append(blocks, block{
			from: position{number(row[1]), columns & 0xffff}, to: position{number(row[2]), columns >> 16},
			statements: number(counts[i][1]),
		})
	}
	return blocks, nil
}

// number converts digits that a regular expression has matched.
func number(digits []byte) int {
	n, _ := strconv.ParseInt(string(digits), 0, 64)
	return int(n)
}

// withCalls returns the output of the cover tool with each counter replaced by a call of runtime.SeededCover. The
// blocks are numbered from first on. Each line keeps its line number from the original source.
func withCalls(counted []byte, first int) ([]byte, error) {
	code, _, _ := bytes.Cut(counted, declaration)
	directive, code, _ := bytes.Cut(code, []byte("\n"))
	if !bytes.HasPrefix(directive, []byte("//line ")) {
		return nil, errOtherTool
	}
	code = counter.ReplaceAllFunc(code, func(statement []byte) []byte {
		return fmt.Appendf(nil, "%s.SeededCover(%d)", coverIdentifier, first+number(counter.FindSubmatch(statement)[1]))
	})
	positions := token.NewFileSet()
	head, err := parser.ParseFile(positions, "", code, parser.PackageClauseOnly)
	if err != nil {
		return nil, err
	}
	end := positions.Position(head.Name.End()).Offset
	return slices.Insert(code, end, []byte("; import "+coverIdentifier+` "runtime"`)...), nil
}
