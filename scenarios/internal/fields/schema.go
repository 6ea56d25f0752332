// Package fields finds the fields of messages and stored records that no run of the scenarios has used.
//
// A [Schema] has the fields, which it reads from the source of the methods that encode them, so a new field is part of
// it at once. A [Coverage] watches the messages and the ledger of each run. Package wire omits zero values, so a field
// is in an encoding exactly if it has a value other than zero.
//
// Each field of a message must be sent with such a value, and each field of a record stored and restored. Each kind of
// order, a message that tells a manager or a worker what to do, must be lost once and overtaken once.
//
//simvet:outside only tests use it, and no run depends on what it records
package fields

import (
	"go/ast"
	"go/constant"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
	"golang.org/x/tools/go/types/typeutil"
	"google.golang.org/protobuf/encoding/protowire"
)

const wirePath = "github.com/windtunnel/windtunnel/core/wire"

// Schema has the fields of each type that implements wire.Message, by a name such as "protocol.Adopt". The fields are
// in the order of their numbers.
type Schema map[string][]*Field

// Field is a field of a message, or an array whose elements have consecutive numbers.
type Field struct {
	Name    string // such as "protocol.Adopt.More"
	Number  int    // the first number of an array
	Message string // the type of a nested message; empty for other fields
	IsFlag  bool
}

// Read returns the schema of some packages. encoded maps each field of bytes that holds a message to that message.
func Read(loaded []*packages.Package, encoded map[string]string) Schema {
	r := reader{encoded: encoded, methods: map[*types.Func]method{}, fields: map[*types.Func][]*Field{}}
	for _, p := range loaded {
		for _, file := range p.Syntax {
			for _, decl := range file.Decls {
				if decl, is := decl.(*ast.FuncDecl); is && takesCoder(p.TypesInfo.Defs[decl.Name].(*types.Func)) {
					r.methods[p.TypesInfo.Defs[decl.Name].(*types.Func)] = method{decl, p.TypesInfo}
				}
			}
		}
	}
	schema := Schema{}
	for f := range r.methods {
		if f.Name() == "Fields" {
			schema[typeName(f.Signature().Recv().Type())] = r.fieldsOf(f)
		}
	}
	return schema
}

type reader struct {
	encoded map[string]string
	methods map[*types.Func]method
	fields  map[*types.Func][]*Field // the results of fieldsOf
}

// method is a method that encodes fields.
type method struct {
	decl *ast.FuncDecl
	info *types.Info
}

func takesCoder(f *types.Func) bool {
	s := f.Signature()
	return s.Recv() != nil && s.Params().Len() == 1 && s.Params().At(0).Type().String() == "*"+wirePath+".Coder"
}

// fieldsOf returns the fields that a method visits, by itself or through other methods.
func (r reader) fieldsOf(f *types.Func) []*Field {
	if all, isKnown := r.fields[f]; isKnown {
		return all
	}
	var all []*Field
	m := r.methods[f]
	for node := range ast.Preorder(m.decl.Body) {
		call, is := node.(*ast.CallExpr)
		if !is {
			continue
		}
		switch callee, _ := typeutil.Callee(m.info, call).(*types.Func); {
		case callee == nil:
		case takesCoder(callee):
			all = append(all, r.fieldsOf(callee)...)
		case callee.Pkg() != nil && callee.Pkg().Path() == wirePath && len(call.Args) >= 2:
			all = append(all, r.field(typeName(f.Signature().Recv().Type()), m.info, call))
		}
	}
	// A method may visit a field in one way to encode it, and in another to decode it.
	slices.SortStableFunc(all, func(a, b *Field) int { return a.Number - b.Number })
	r.fields[f] = slices.CompactFunc(all, func(a, b *Field) bool { return a.Number == b.Number })
	return r.fields[f]
}

// field returns the field that a call of package wire visits. The last arguments are its number and its value.
func (r reader) field(owner string, info *types.Info, call *ast.CallExpr) *Field {
	number, value := call.Args[len(call.Args)-2], call.Args[len(call.Args)-1]
	if sum, is := number.(*ast.BinaryExpr); is {
		number = sum.X
	}
	n, _ := constant.Int64Val(info.Types[number].Value)
	f := &Field{Name: owner + "." + valueName(value), Number: int(n), IsFlag: info.TypeOf(value).String() == "*bool"}
	f.Message = r.encoded[f.Name]
	if t := elementOf(info.TypeOf(value)); types.NewMethodSet(types.NewPointer(t)).Lookup(nil, "Fields") != nil {
		f.Message = typeName(t)
	}
	return f
}

// valueName returns the name of a field without its receiver, or the name of a variable.
func valueName(value ast.Expr) string {
	for node := range ast.Preorder(value) {
		if address, is := node.(*ast.UnaryExpr); is {
			value = address.X
		}
	}
	name, _, _ := strings.Cut(types.ExprString(value), "[")
	name, _, _ = strings.Cut(name[strings.Index(name, ".")+1:], "(")
	return name
}

// elementOf removes the pointers and slices from a type.
func elementOf(t types.Type) types.Type {
	switch t := t.(type) {
	case *types.Pointer:
		return elementOf(t.Elem())
	case *types.Slice:
		return elementOf(t.Elem())
	}
	return t
}

func typeName(t types.Type) string { return types.TypeString(elementOf(t), (*types.Package).Name) }

// each calls yield for each field of some messages, and of the messages nested in them.
func (s Schema) each(messages []string, yield func(*Field)) {
	for i := 0; i < len(messages); i++ {
		for _, f := range s[messages[i]] {
			yield(f)
			if f.Message != "" && !slices.Contains(messages, f.Message) {
				messages = append(slices.Clip(messages), f.Message)
			}
		}
	}
}

// eachSet calls yield for each field that is set in the encoding of a message, at any depth.
func (s Schema) eachSet(message string, encoding []byte, yield func(*Field)) {
	fields := s[message]
	for len(fields) > 0 && len(encoding) > 0 {
		number, _, size := protowire.ConsumeField(encoding)
		if size < 0 {
			return
		}
		for len(fields) > 1 && fields[1].Number <= int(number) {
			fields = fields[1:]
		}
		yield(fields[0])
		if nested := fields[0].Message; nested != "" {
			value, _ := protowire.ConsumeBytes(encoding[protowire.SizeTag(number):])
			s.eachSet(nested, value, yield)
		}
		encoding = encoding[size:]
	}
}
