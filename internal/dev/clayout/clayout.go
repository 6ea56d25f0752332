// Package clayout translates the structs and integer constants of Go files to a C header, so that memory that both
// languages use is declared once. Its test writes the header of the C library that runs inside guests, such as
// PostgreSQL.
//
// Names become snake case, in capitals for constants. A byte becomes a char, a uint8 a uint8_t, and the fields of an
// embedded struct become fields of the outer struct. The header asserts the size of each struct.
package clayout

import (
	"errors"
	"fmt"
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"math"
	"path/filepath"
	"regexp"
	"strings"
)

// sizes returns the sizes of types on amd64, which are the same on arm64.
func sizes() types.Sizes { return types.SizesFor("gc", "amd64") }

// Translate returns the C declarations for a Go file. Its types may use other files of their package, but no imports.
func Translate(path string) (string, error) {
	paths, err := filepath.Glob(filepath.Join(filepath.Dir(path), "*.go"))
	if err != nil {
		return "", err
	}
	t := translator{path: filepath.Clean(path), positions: token.NewFileSet(), done: map[string]bool{}}
	var files []*ast.File
	var source *ast.File
	for _, name := range paths {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(t.positions, name, nil, parser.SkipObjectResolution)
		if err != nil {
			return "", err
		}
		files = append(files, file)
		if name == t.path {
			source = file
		}
	}
	if source == nil {
		return "", fmt.Errorf("%s is no source file of a package", path)
	}
	// Imports are not loaded, so there are errors. A field that they affect has an invalid type, and is refused.
	config := types.Config{IgnoreFuncBodies: true, Sizes: sizes(), Error: func(error) {}}
	checked, _ := config.Check("", t.positions, files, nil)
	t.scope = checked.Scope()
	for _, declaration := range source.Decls {
		if group, ok := declaration.(*ast.GenDecl); ok {
			t.writeGroup(group)
		}
	}
	return t.text.String(), t.err
}

type translator struct {
	path      string
	positions *token.FileSet
	scope     *types.Scope
	done      map[string]bool // the structs that are written
	text      strings.Builder
	err       error
}

// writeGroup writes the structs of a declaration, or its constants as an enum that is named after their type.
func (t *translator) writeGroup(group *ast.GenDecl) {
	var tag, members string
	for _, spec := range group.Specs {
		switch spec := spec.(type) {
		case *ast.TypeSpec:
			t.writeStruct(t.scope.Lookup(spec.Name.Name))
		case *ast.ValueSpec:
			for _, name := range spec.Names {
				c, ok := t.scope.Lookup(name.Name).(*types.Const)
				if !ok || c.Val().Kind() != constant.Int {
					continue
				}
				if named, ok := c.Type().(*types.Named); ok {
					tag = snakeCase(named.Obj().Name()) + " "
				}
				upper := strings.ToUpper(snakeCase(c.Name()))
				if constant.Compare(c.Val(), token.GTR, constant.MakeInt64(math.MaxInt32)) {
					fmt.Fprintf(&t.text, "\n#define %s %sULL\n", upper, c.Val())
				} else {
					members += fmt.Sprintf("\t%s = %s,\n", upper, c.Val())
				}
			}
		}
	}
	if members != "" {
		fmt.Fprintf(&t.text, "\nenum %s{\n%s};\n", tag, members)
	}
}

// writeStruct writes a struct after the structs that it contains. It ignores other types.
func (t *translator) writeStruct(object types.Object) {
	s, ok := object.Type().Underlying().(*types.Struct)
	name := snakeCase(object.Name())
	if !ok || t.done[name] {
		return
	}
	t.done[name] = true
	fields := t.declareFields(s)
	if t.err == nil {
		fmt.Fprintf(&t.text, "\nstruct %s {\n%s};\n_Static_assert(sizeof(struct %[1]s) == %[3]d, \"as in Go\");\n",
			name, fields, sizes().Sizeof(s))
	}
}

func (t *translator) declareFields(s *types.Struct) (lines string) {
	for field := range s.Fields() {
		if inner, ok := field.Type().Underlying().(*types.Struct); ok && field.Embedded() {
			indented := strings.ReplaceAll(t.declareFields(inner), "\n", "\n\t")
			lines += "\tstruct {\n\t" + indented + "};\n"
		} else {
			lines += "\t" + t.declare(snakeCase(field.Name()), field.Type()) + ";\n"
		}
	}
	return lines
}

var sizedInteger = regexp.MustCompile(`^u?int\d+$`)

// declare returns the declaration of a field. A struct from another file becomes an opaque array.
func (t *translator) declare(name string, of types.Type) string {
	switch under := of.Underlying().(type) {
	case *types.Array:
		return t.declare(fmt.Sprintf("%s[%d]", name, under.Len()), under.Elem())
	case *types.Struct:
		if named, ok := of.(*types.Named); ok && t.positions.File(named.Obj().Pos()).Name() == t.path {
			t.writeStruct(named.Obj())
			return "struct " + snakeCase(named.Obj().Name()) + " " + name
		}
		return fmt.Sprintf("_Alignas(%d) char %s[%d]", sizes().Alignof(of), name, sizes().Sizeof(of))
	case *types.Basic:
		switch {
		case under.Name() == "byte":
			return "char " + name
		case under.Name() == "bool":
			return "bool " + name
		case sizedInteger.MatchString(under.Name()):
			return under.Name() + "_t " + name
		}
	}
	t.err = errors.Join(t.err, fmt.Errorf("%s: the field %s has the type %s, which C cannot share", t.path, name, of))
	return ""
}

var (
	afterWord    = regexp.MustCompile(`([a-z0-9])([A-Z])`)
	afterAcronym = regexp.MustCompile(`([A-Z])([A-Z][a-z]{2})`) // IPv6 is one word.
)

func snakeCase(name string) string {
	return strings.ToLower(afterAcronym.ReplaceAllString(afterWord.ReplaceAllString(name, "${1}_$2"), "${1}_$2"))
}
