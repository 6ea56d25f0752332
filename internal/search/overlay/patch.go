package overlay

import (
	"bytes"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

//go:embed patches _std
var embedded embed.FS

// An edit replaces lines of one file of the standard library.
type edit struct {
	file     string // below GOROOT/src
	old, new string // whole lines
	times    int    // how often old is in the file
	// The first and the last release of Go 1 that have these lines, such as 26; 0 for no limit.
	from, until int
}

// parsePatch reads edits. Each edit has a header with the file's name, how often the old lines occur if more than once,
// and the releases of Go that the edit is for if other releases need a different edit:
//
//	# why
//	--- runtime/iface.go 2 from 1.25 until 1.26
//	 an unchanged line
//	-a removed line
//	+an added line
func parsePatch(text string) ([]edit, error) {
	var edits []edit
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSuffix(line, "\r")
		if line == "" || line[0] == '#' {
			continue
		}
		if header, ok := strings.CutPrefix(line, "--- "); ok {
			e, err := parseHeader(strings.Fields(header))
			if err != nil {
				return nil, fmt.Errorf("line %d: %w", i+1, err)
			}
			edits = append(edits, e)
			continue
		}
		if len(edits) == 0 {
			return nil, fmt.Errorf("line %d: no file is named before it", i+1)
		}
		last := &edits[len(edits)-1]
		switch line[0] {
		case ' ':
			last.old += line[1:] + "\n"
			last.new += line[1:] + "\n"
		case '-':
			last.old += line[1:] + "\n"
		case '+':
			last.new += line[1:] + "\n"
		default:
			return nil, fmt.Errorf("line %d begins with %q, must begin with #, ---, a space, - or +", i+1, line[0])
		}
	}
	return edits, nil
}

func parseHeader(words []string) (edit, error) {
	if len(words) == 0 {
		return edit{}, errors.New("no file")
	}
	e, words := edit{file: words[0], times: 1}, words[1:]
	var err error
	if len(words)%2 == 1 {
		if e.times, err = strconv.Atoi(words[0]); err != nil {
			return edit{}, err
		}
		words = words[1:]
	}
	for ; len(words) > 0; words = words[2:] {
		minor, ok := strings.CutPrefix(words[1], "1.")
		release, err := strconv.Atoi(minor)
		switch {
		case !ok || err != nil:
			return edit{}, fmt.Errorf("%q is not a release such as 1.26", words[1])
		case words[0] == "from":
			e.from = release
		case words[0] == "until":
			e.until = release
		default:
			return edit{}, fmt.Errorf("%q, must be from or until", words[0])
		}
	}
	return e, nil
}

// release returns the number of a release of Go 1: 26 for go1.26.8 and go1.26rc1. A version without a number, which a
// toolchain built from source may have, counts as later than all others.
func release(version string) int {
	_, rest, _ := strings.Cut(version, "go1.")
	digits := len(rest) - len(strings.TrimLeft(rest, "0123456789"))
	if number, err := strconv.Atoi(rest[:digits]); err == nil {
		return number
	}
	return math.MaxInt
}

// appliesTo reports whether the edit is for a release.
func (e edit) appliesTo(release int) bool {
	return e.from <= release && (e.until == 0 || release <= e.until)
}

// apply returns the text with the edit made.
func (e edit) apply(text []byte) ([]byte, error) {
	// The text begins with an empty line here, so that old matches whole lines only.
	text = append([]byte("\n"), text...)
	old, changed := []byte("\n"+e.old), []byte("\n"+e.new)
	if times := bytes.Count(text, old); times != e.times {
		first, _, _ := strings.Cut(strings.TrimLeft(e.old, "\t"), "\n")
		return nil, fmt.Errorf("%s: the lines that begin with %q are there %d times, expected %d",
			e.file, first, times, e.times)
	}
	return bytes.ReplaceAll(text, old, changed)[1:], nil
}

// overlayFolders returns the folders of _std and of patches that form the overlay for a system, in the order in which
// they apply. It returns nil if there is none.
func overlayFolders(goos string, isPortable bool) []string {
	switch {
	case goos == "linux" && !isPortable:
		return []string{"core", "full", "unix", "linux"}
	case goos == "linux", goos == "darwin":
		return []string{"core", "portable", "unix", goos}
	case goos == "windows":
		return []string{"core", "portable", goos}
	}
	return nil
}

// editsOf returns the edits that some parts of the overlay (see overlayFolders) have for a release of Go.
func editsOf(parts []string, release int) (all []edit, _ error) {
	for _, part := range parts {
		names, _ := fs.Glob(embedded, "patches/"+part+"/*.patch") // The pattern is valid.
		for _, name := range names {
			text, _ := embedded.ReadFile(name) // Glob has found the file.
			edits, err := parsePatch(string(text))
			if err != nil {
				return nil, fmt.Errorf("%s: %w", name, err)
			}
			all = append(all, edits...)
		}
	}
	return slices.DeleteFunc(all, func(e edit) bool { return !e.appliesTo(release) }), nil
}

// patched returns the changed and added files of a release's standard library, by name below GOROOT/src.
func patched(library fs.FS, release int, parts []string) (map[string][]byte, error) {
	files := map[string][]byte{}
	change := func(file string, f func([]byte) ([]byte, error)) error {
		text, changed := files[file]
		if !changed {
			var err error
			if text, err = fs.ReadFile(library, file); err != nil {
				return err
			}
		}
		text, err := f(text)
		if err == nil {
			files[file] = text
		}
		return err
	}
	edits, err := editsOf(parts, release)
	if err != nil {
		return nil, err
	}
	for _, e := range edits {
		if err := change(e.file, e.apply); err != nil {
			return nil, err
		}
	}
	if err := change("sync/atomic/type.go", patchAtomics); err != nil {
		return nil, err
	}
	if err := change("internal/sync/hashtriemap.go", patchSyncMap); err != nil {
		return nil, err
	}
	functions, err := atomicFunctions(library)
	if err != nil {
		return nil, err
	}
	files["sync/atomic/windtunnel_functions.go"] = functions
	added, err := addedFiles(parts)
	maps.Copy(files, added)
	return files, err
}

// shmHome is the package of the standard library to which the files of package shm are added, because an overlay cannot
// add a package to Go 1.25. It has only constants, and every other package may import it.
const shmHome = "internal/goos"

// addedFiles returns the files of some parts of _std and of package shm, by name below GOROOT/src:
// os/windtunnel_hooks.go for _std/core/os/hooks.go, and os/windtunnel_unix_hooks.go for _std/unix/os/hooks.go.
func addedFiles(parts []string) (map[string][]byte, error) {
	const prefix = "windtunnel_"
	files := map[string][]byte{}
	err := fs.WalkDir(embedded, "_std", func(name string, entry fs.DirEntry, err error) error {
		part, below, _ := strings.Cut(strings.TrimPrefix(name, "_std/"), "/")
		if err != nil || entry.IsDir() || !slices.Contains(parts, part) {
			return err
		}
		folder, file := path.Split(below)
		files[folder+prefix+strings.TrimPrefix(part+"_", "core_")+file], err = embedded.ReadFile(name)
		return err
	})
	if err != nil {
		return nil, err
	}
	shared, err := shm.Source.ReadDir(".")
	if err != nil {
		return nil, err
	}
	for _, entry := range shared {
		text, err := shm.Source.ReadFile(entry.Name())
		if err != nil {
			return nil, err
		}
		text = bytes.Replace(text, []byte("package shm"), []byte("package "+path.Base(shmHome)), 1)
		files[path.Join(shmHome, prefix+entry.Name())] = text
	}
	return files, nil
}
