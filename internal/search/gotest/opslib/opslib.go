package opslib

import (
	"bytes"
	"errors"
	"fmt"
	"go/version"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel"
	"github.com/windtunnel/windtunnel/internal/abi/program"
	"github.com/windtunnel/windtunnel/internal/base/gotool"
	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// Add returns an overlay with package sim/ops ("the library"), and with the given test files that import it. tests maps
// paths to sources. scratch is the folder for temporary files.
func Add(o overlay.Overlay, tests map[string][]byte, scratch string) (overlay.Overlay, error) {
	files, err := libraryFiles(o.Toolchain.Root)
	if err != nil {
		return o, err
	}
	for path, text := range tests {
		files[path] = relocate(text)
	}
	return withFiles(o, files, scratch)
}

// Check returns an error if a toolchain cannot build with the library.
func Check(t overlay.Toolchain) error {
	if strings.HasPrefix(t.Version, "go1.25") { // Go 1.25 finds no package that an overlay adds.
		return fmt.Errorf("needs Go 1.26 or later, not %s: set GOTOOLCHAIN=%s", t.Version, gotool.Newest())
	}
	return nil
}

// LanguageLine returns the build constraint that lets a file of an old module call a generic function, or "". goVersion
// is the module's Go version, as in "1.21".
func LanguageLine(goVersion string) string {
	if version.Compare("go"+goVersion, "go1.21") < 0 {
		return "//go:build go1.21\n\n"
	}
	return ""
}

// library lists the folders of package sim/ops and of the packages that it imports.
var library = []string{
	"sim/ops", "internal/abi/handshake", "internal/abi/program", "internal/abi/records", "internal/abi/shm",
	"internal/base/textfmt", "internal/simlib/findings/account",
}

// libraryFiles returns the library as packages of a toolchain's standard library. There, every module can import it,
// regardless of its go.mod, workspace and vendor folder, and all modules share one compilation.
func libraryFiles(goRoot string) (map[string][]byte, error) {
	source := windtunnel.DriverSource()
	files := map[string][]byte{}
	for _, folder := range library {
		names, _ := fs.Glob(source, folder+"/*.go") // The pattern is valid.
		for _, name := range slices.DeleteFunc(names, gotest.IsTestFile) {
			text, err := fs.ReadFile(source, name)
			if err != nil {
				return nil, err
			}
			files[filepath.Join(goRoot, "src", filepath.FromSlash(program.Relocated+name))] = relocate(text)
		}
	}
	return files, nil
}

// relocate makes a file import the packages of libraryFiles.
func relocate(text []byte) []byte {
	for _, folder := range library {
		text = bytes.ReplaceAll(text,
			[]byte(`"github.com/windtunnel/windtunnel/`+folder+`"`), []byte(`"`+program.Relocated+folder+`"`))
	}
	return text
}

// withFiles adds files to an overlay as if GOFLAGS had named them, so that every build and go list sees them.
func withFiles(o overlay.Overlay, files map[string][]byte, scratch string) (overlay.Overlay, error) {
	// plain has the files that the user's own -overlay replaces. seeded has the files that windtunnel's overlay
	// replaces.
	plain, errPlain := o.Toolchain.Replaced()
	seeded, errSeeded := gotool.ReadOverlay(o.File, ".")
	if err := errors.Join(errPlain, errSeeded, os.MkdirAll(filepath.Join(scratch, "seeded"), 0o700)); err != nil {
		return o, err
	}
	for path, text := range files {
		copied := filepath.Join(scratch, fmt.Sprintf("%016x.go", choice.HashString(0, path)))
		if err := os.WriteFile(copied, text, 0o600); err != nil {
			return o, err
		}
		plain[path], seeded[path] = copied, copied
	}
	list, errPlain := gotool.WriteOverlay(plain, scratch)
	o.Toolchain.Flags = string(gotool.Defaults(o.Toolchain.Flags).With("overlay", list))
	o.File, errSeeded = gotool.WriteOverlay(seeded, filepath.Join(scratch, "seeded"))
	return o, errors.Join(errPlain, errSeeded)
}
