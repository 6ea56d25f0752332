package overlay

import (
	"bytes"
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// atomicFunction matches the functions of sync/atomic.
var atomicFunction = regexp.MustCompile(
	`^(Load|Store|Add|And|Or|Swap|CompareAndSwap)(Int32|Int64|Uint32|Uint64|Uintptr|Pointer)$`)

// withPoints returns the file text with each function of sync/atomic replaced by the one of atomicFunctions, which is a
// point of the schedule. It returns nil if there is none. Lines stay as they are.
func withPoints(text []byte) []byte {
	if !bytes.Contains(text, []byte(`"sync/atomic"`)) {
		return nil
	}
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, "", text, 0)
	if err != nil {
		return nil // the compiler reports it
	}
	name := ""
	for _, spec := range file.Imports {
		if path, _ := strconv.Unquote(spec.Path.Value); path != "sync/atomic" {
			continue
		}
		name = "atomic"
		if spec.Name != nil {
			name = spec.Name.Name
		}
	}
	var places []int
	ast.Inspect(file, func(n ast.Node) bool {
		selector, ok := n.(*ast.SelectorExpr)
		if !ok {
			return true
		}
		// The name of a package is not resolved within the file, unlike that of a variable.
		used, ok := selector.X.(*ast.Ident)
		ok = ok && used.Name == name && slices.Contains(file.Unresolved, used)
		if ok && atomicFunction.MatchString(selector.Sel.Name) {
			places = append(places, positions.Position(selector.Sel.Pos()).Offset)
		}
		return true
	})
	if len(places) == 0 {
		return nil
	}
	slices.Sort(places)
	for _, at := range slices.Backward(places) {
		text = slices.Insert(text, at, []byte(pointPrefix)...)
	}
	return text
}

// ForModule returns the overlay with more files: those of the module around a folder, in which functions of sync/atomic
// are points of the schedule. The files are written to scratch, and needed as long as the overlay is.
func (o Overlay) ForModule(folder, scratch string) (Overlay, error) {
	module, err := filepath.Abs(folder)
	if err != nil {
		return o, err
	}
	for !exists(filepath.Join(module, "go.mod")) {
		if parent := filepath.Dir(module); parent != module {
			module = parent
			continue
		}
		return o, nil
	}
	if strings.HasPrefix(module, o.Toolchain.Modules+string(filepath.Separator)) {
		return o, nil // the go command accepts no changes there
	}
	text, err := os.ReadFile(o.File)
	if err != nil {
		return o, err
	}
	var list struct{ Replace map[string]string }
	if err := json.Unmarshal(text, &list); err != nil {
		return o, err
	}
	if err := os.MkdirAll(scratch, 0o755); err != nil {
		return o, err
	}
	err = filepath.WalkDir(module, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return nil //nolint:nilerr // the go command reports it if it needs the file
		case entry.IsDir() && path != module && notOfModule(path):
			return filepath.SkipDir
		case entry.IsDir() || !strings.HasSuffix(path, ".go"):
			return nil
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return nil //nolint:nilerr // as above
		}
		text = withPoints(text)
		if text == nil {
			return nil
		}
		changed := filepath.Join(scratch, strconv.Itoa(len(list.Replace))+".go")
		list.Replace[path] = changed
		return os.WriteFile(changed, text, 0o644)
	})
	if err != nil {
		return o, err
	}
	if text, err = json.Marshal(list); err != nil {
		return o, err
	}
	o.File = filepath.Join(scratch, "overlay.json")
	return o, os.WriteFile(o.File, text, 0o644)
}

// notOfModule reports whether a folder below a module is not part of it.
func notOfModule(folder string) bool {
	return strings.HasPrefix(filepath.Base(folder), ".") || exists(filepath.Join(folder, "go.mod"))
}

func exists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}
