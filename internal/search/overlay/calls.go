package overlay

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/gotool"
)

// atomicFunction matches the functions of sync/atomic.
var atomicFunction = regexp.MustCompile(
	`^(Load|Store|Add|And|Or|Swap|CompareAndSwap)(Int32|Int64|Uint32|Uint64|Uintptr|Pointer)$`)

// withPoints returns the file text with each function of sync/atomic replaced by its wrapper from atomicFunctions,
// which is a point of the schedule. It returns nil if the file uses no such function. Line numbers do not change.
func withPoints(text []byte) []byte {
	if !bytes.Contains(text, []byte("sync/atomic")) {
		return nil
	}
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, "", text, 0)
	if err != nil {
		return gotool.Unbuildable(text, err) // a text that is sure to fail the build
	}
	imported := map[string]bool{}
	for _, spec := range file.Imports {
		if path, _ := strconv.Unquote(spec.Path.Value); path == "sync/atomic" {
			imported[cmp.Or(spec.Name, ast.NewIdent("atomic")).Name] = true
		}
	}
	var places []int
	// Imported names are in file.Unresolved, and a local variable that shadows one is not.
	add := func(function, first *ast.Ident) {
		if atomicFunction.MatchString(function.Name) && slices.Contains(file.Unresolved, first) {
			places = append(places, positions.Position(function.Pos()).Offset)
		}
	}
	for node := range ast.Preorder(file) {
		switch n := node.(type) {
		case *ast.SelectorExpr:
			if qualifier, ok := n.X.(*ast.Ident); ok && imported[qualifier.Name] {
				add(n.Sel, qualifier)
			}
		case *ast.Ident:
			if imported["."] {
				add(n, n)
			}
		}
	}
	if len(places) == 0 {
		return nil
	}
	slices.Sort(places)
	for _, at := range slices.Backward(places) {
		text = slices.Insert(text, at, []byte(pointPrefix)...)
	}
	return text
}

// ForPackages returns the overlay with more files, in which calls of sync/atomic's functions are points of the
// schedule. These are the files that the go command compiles for some packages, except in the standard library and the
// module cache. args are the flags and patterns for go list in a folder; -test includes the tests. The files are
// written to scratch, and needed as long as the overlay is. On Linux, the C code of these packages also gets virtual
// time. ForPackages refuses packages that link a windtunnel library from before the last release.
func (o Overlay) ForPackages(ctx context.Context, folder, scratch string, args ...string) (Overlay, error) {
	list := append([]string{"list", "-e", "-deps", "-json=" + listedFields}, args...)
	packages, err := gotool.List[listedPackage](o.Command(ctx, folder, list...))
	if err != nil {
		return o, err
	}
	if err := checkLibraryVersion(packages); err != nil {
		return o, err
	}
	var files []string
	for _, p := range packages {
		// Skip a local clone of windtunnel's module. A downloaded copy gets no points, and both must give the same
		// schedules.
		isClone := p.Module.Path == ownModule && !p.Module.Main && p.Module.Dir != ""
		if p.Standard || isClone {
			continue
		}
		for _, name := range slices.Concat(p.GoFiles, p.CgoFiles) {
			files = append(files, filepath.Join(p.Dir, name))
		}
	}
	slices.Sort(files)
	return o.withPointsIn(slices.Compact(files), o.Toolchain.importsOfCTime(packages, args), scratch)
}

// ForModule is like ForPackages for the files of the module around a folder, whatever their build tags. It leaves out
// the modules that this one requires, unless they are in its vendor folder, and hidden or linked folders within it.
func (o Overlay) ForModule(folder, scratch string) (Overlay, error) {
	module := gotool.ModuleOf(folder)
	if module == "" {
		return o, nil
	}
	var files []string
	err := fs.WalkDir(os.DirFS(module), ".", func(name string, entry fs.DirEntry, err error) error {
		path := filepath.Join(module, name)
		switch {
		case err != nil: // The go command reports this error if it needs the folder.
		case entry.IsDir() && path != module && notOfModule(path):
			return fs.SkipDir
		case !entry.IsDir() && strings.HasSuffix(path, ".go"):
			files = append(files, path)
		}
		return nil //nolint:nilerr // see the first case
	})
	if err != nil {
		return o, err
	}
	return o.withPointsIn(files, nil, scratch)
}

// withPointsIn returns the overlay with withPoints applied to files, or to their replacements in the overlay. added has
// the contents of further files, by path.
func (o Overlay) withPointsIn(files []string, added map[string][]byte, scratch string) (Overlay, error) {
	replace, err := gotool.ReadOverlay(o.File, o.Toolchain.folder)
	if err := errors.Join(err, os.MkdirAll(scratch, 0o755)); err != nil {
		return o, err
	}
	texts := map[string][]byte{}
	maps.Copy(texts, added)
	for _, path := range files {
		source, replaced := replace[path]
		if isBelow(path, o.Toolchain.Modules) || replaced && source == "" {
			continue // Files in the module cache cannot be overlaid, and an empty source means a deleted file.
		}
		text, err := os.ReadFile(cmp.Or(source, path))
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
			continue // The go command generates the file, or cannot read it either.
		} else if err != nil {
			return o, err
		}
		text = withPoints(text)
		if text != nil {
			texts[path] = text
		}
	}
	for path, text := range texts {
		replace[path] = filepath.Join(scratch, fmt.Sprintf("%x.go", sha256.Sum256([]byte(path))))
		if err := os.WriteFile(replace[path], text, 0o644); err != nil {
			return o, err
		}
	}
	o.File, err = gotool.WriteOverlay(replace, scratch)
	return o, err
}

// notOfModule reports whether a folder below a module is not part of it.
func notOfModule(folder string) bool {
	return strings.HasPrefix(filepath.Base(folder), ".") || exists(filepath.Join(folder, "go.mod"))
}

func exists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}
