// Package sqlhook makes a Go service announce its SQLite statements, as package sqlite describes.
//
// It changes database/sql, which all usual drivers share. Some methods are renamed, and replacements in the folder _sql
// wrap them. Only the service of windtunnel races is built this way. The hook does not see what a service does with the
// driver's own connection, as in Conn.Raw.
//
//simvet:outside it builds programs
package sqlhook

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/gotool"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

//go:embed _sql
var added embed.FS

// edited returns database/sql/sql.go with the hook's fields added and the wrapped methods renamed. Line numbers stay
// the same.
func edited(text string) (string, error) {
	var errs []error
	replace := func(old, changed string) {
		if strings.Count(text, "\n"+old) != 1 {
			errs = append(errs, fmt.Errorf("database/sql has no line that begins with %q", old))
		}
		text = strings.Replace(text, "\n"+old, "\n"+changed, 1)
	}
	for _, field := range [][2]string{
		{"DB", "seededHandle"}, {"Conn", "seededSession"}, {"Tx", "*seededSession"}, {"Rows", "*seededStatement"},
	} {
		replace("type "+field[0]+" struct {", "type "+field[0]+" struct { seeded "+field[1])
	}
	for _, methods := range [][]string{
		{"db *DB", "ExecContext", "QueryContext", "BeginTx", "Conn"},
		{"c *Conn", "ExecContext", "QueryContext", "BeginTx"},
		{"tx *Tx", "ExecContext", "QueryContext", "Commit", "rollback"},
		{"s *Stmt", "ExecContext", "QueryContext"},
		{"rs *Rows", "nextLocked", "close"},
	} {
		for _, name := range methods[1:] {
			replace("func ("+methods[0]+") "+name+"(", "func ("+methods[0]+") plain_"+name+"(")
		}
	}
	return text, errors.Join(errs...)
}

// Add returns the overlay with the hook. Its files are written to the folder scratch.
func Add(o overlay.Overlay, scratch string) (overlay.Overlay, error) {
	folder := filepath.Join(o.Toolchain.Root, "src", "database", "sql")
	original, err := os.ReadFile(filepath.Join(folder, "sql.go"))
	if err != nil {
		return o, err
	}
	text, err := edited(string(original))
	if err != nil {
		return o, fmt.Errorf("SQLite is not supported with %s: %w", o.Toolchain.Version, err)
	}
	replace, err := gotool.ReadOverlay(o.File, scratch)
	if err := errors.Join(err, os.MkdirAll(scratch, 0o755)); err != nil {
		return o, err
	}
	write := func(name string, text []byte) {
		replace[filepath.Join(folder, name)] = filepath.Join(scratch, name)
		err = errors.Join(err, os.WriteFile(filepath.Join(scratch, name), text, 0o644))
	}
	write("sql.go", []byte(text))
	names, _ := fs.Glob(added, "_sql/*.go") // The pattern is valid.
	for _, name := range names {
		text, _ := added.ReadFile(name) // Glob has found the file.
		write("windtunnel_"+path.Base(name), text)
	}
	if err == nil {
		o.File, err = gotool.WriteOverlay(replace, scratch)
	}
	return o, err
}
