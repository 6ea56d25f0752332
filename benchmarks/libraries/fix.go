package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// fix makes the module in a folder use the library without its bug.
func (l library) fix(ctx context.Context, folder string) error {
	if l.fixed == "" {
		return l.applyPatch(ctx, folder)
	}
	if path, _, _ := strings.Cut(l.fixed, "@"); path != l.module { // a new major version
		if err := (patch{l.name + "_test.go", l.module, path}).apply(folder); err != nil {
			return err
		}
	}
	_, err := goCommand(ctx, folder, "get", "-t", l.fixed, ".")
	return err
}

// applyPatch replaces the library by a patched copy.
func (l library) applyPatch(ctx context.Context, folder string) error {
	source, err := goCommand(ctx, folder, "list", "-m", "-f={{.Dir}}", l.module)
	if err != nil {
		return err
	}
	patched := folder + "-patched"
	if err := os.CopyFS(patched, os.DirFS(source)); err != nil {
		return err
	}
	if err := l.patch.apply(patched); err != nil {
		return err
	}
	_, err = goCommand(ctx, folder, "mod", "edit", "-replace="+l.module+"="+patched)
	return err
}

func (p patch) apply(folder string) error {
	path := filepath.Join(folder, p.file)
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if count := bytes.Count(text, []byte(p.old)); count != 1 {
		return fmt.Errorf("%s has %q %d times, must have it once", p.file, p.old, count)
	}
	return os.WriteFile(path, bytes.Replace(text, []byte(p.old), []byte(p.replacement), 1), 0o644)
}
