package gotest

import (
	"cmp"
	"context"
	"path/filepath"
	"strings"

	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// Modules returns the folders of the modules that the go command works on in a folder: one, or all in a workspace.
func Modules(ctx context.Context, o overlay.Overlay, folder string) []string {
	out, err := o.Command(ctx, folder, "list", "-m", "-f", "{{.Dir}}").Output()
	if err != nil {
		return nil // The go command reports the error again when it lists the packages.
	}
	var modules []string
	for line := range strings.Lines(string(out)) {
		if module := strings.TrimSpace(line); module != "" { // files outside of all modules give an empty line
			modules = append(modules, module)
		}
	}
	return modules
}

// InWorkspace replaces the pattern "./..." by a pattern for each module below folder, if folder itself belongs to no
// module. The go command refuses "./..." in such a folder.
func InWorkspace(folder string, modules, patterns []string) []string {
	var below []string
	for _, module := range modules {
		if within(folder, module) {
			return patterns // the folder belongs to this module
		}
		if short, err := filepath.Rel(folder, module); err == nil && filepath.IsLocal(short) {
			below = append(below, "./"+filepath.ToSlash(short)+"/...")
		}
	}
	var all []string
	for _, pattern := range patterns {
		if pattern == "./..." && len(below) > 0 {
			all = append(all, below...)
			continue
		}
		all = append(all, pattern)
	}
	return all
}

// ModuleOf returns the innermost of the modules that contains a folder, or the folder itself if none does.
func ModuleOf(folder string, modules []string) string {
	found := ""
	for _, module := range modules {
		if within(folder, module) && len(module) > len(found) {
			found = module
		}
	}
	return cmp.Or(found, folder)
}

// within reports whether a path is a folder or below it.
func within(path, folder string) bool {
	short, err := filepath.Rel(folder, path)
	return err == nil && filepath.IsLocal(short)
}
