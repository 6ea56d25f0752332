package repolint

import (
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/tools/go/packages"
	"golang.org/x/tools/go/types/typeutil"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// simulators are the packages that, with their dependencies, determine what happens in the run of a seed.
var simulators = []string{
	"./scenarios", "./sim/simtest", "./sim/ops", "./sim/cluster", "./internal/search/clusterhost/...",
	"./internal/search/gotest/planner",
}

// exactFunctions are the functions of package math that have the same result on every processor.
var exactFunctions = strings.Fields(`Abs Ceil Copysign FMA Float32bits Float32frombits Float64bits Float64frombits Floor
	Frexp Inf IsInf IsNaN Ldexp Max Min Mod Modf NaN Nextafter Pow10 Round RoundToEven Signbit Sqrt Trunc`)

func TestRunsDoNotDependOnTheProcessorsRounding(t *testing.T) {
	need.Long(t)
	roots, err := packages.Load(&packages.Config{Mode: packages.NeedImports | packages.NeedDeps}, simulators...)
	require.NoError(t, err)
	var paths []string
	for p := range packages.Postorder(roots) {
		if strings.HasPrefix(p.ID, module) {
			paths = append(paths, p.ID)
		}
	}
	require.Contains(t, paths, module+"/core/stats")
	loaded, err := packages.Load(&packages.Config{Mode: packages.LoadSyntax}, paths...)
	require.NoError(t, err)
	for _, p := range loaded {
		require.Empty(t, p.Errors)
		for _, file := range p.Syntax {
			for _, n := range unportableFloats(p.TypesInfo, file) {
				t.Errorf("%s: arm64 may round this differently: write float64(x*y), or use package strictmath",
					p.Fset.Position(n.Pos()))
			}
		}
	}
}

func TestUnportableFloatsAreFound(t *testing.T) {
	for statement, want := range map[string]int{
		"x = x*x + 1": 1, "x -= -(x * 3)": 1, "y := x * x; x += y": 1, "x *= x": 1, "x = Log(x)": 1,
		"x = float64(x*x*x) + 1": 0, "x = x*x/3 + 2*x": 0, "n = int(x*x) + n*n": 0, "x = Sqrt(x * x)": 0,
	} {
		text := "package math; func Log(float64) float64; func Sqrt(float64) float64; func _(x float64, n int) {"
		fset := token.NewFileSet()
		file, err := parser.ParseFile(fset, "", text+statement+"}", 0)
		require.NoError(t, err)
		info := &types.Info{Types: map[ast.Expr]types.TypeAndValue{}, Uses: map[*ast.Ident]types.Object{}}
		_, err = new(types.Config).Check("math", fset, []*ast.File{file}, info)
		require.NoError(t, err)
		require.Len(t, unportableFloats(info, file), want, statement)
	}
}

// unportableFloats returns the uses of inexact functions, and the products that the compiler may fuse with a sum. It
// fuses through variables and inlined calls, too.
func unportableFloats(info *types.Info, file *ast.File) (found []ast.Node) {
	ast.PreorderStack(file, nil, func(n ast.Node, parents []ast.Node) bool {
		unportable := false
		switch n := n.(type) {
		case *ast.Ident:
			unportable = isInexactFunction(info.Uses[n])
		case *ast.AssignStmt:
			unportable = n.Tok == token.MUL_ASSIGN && isInexactFactor(info.Types[n.Rhs[0]])
		case *ast.BinaryExpr:
			unportable = n.Op == token.MUL && info.Types[n].Value == nil && isInexactFactor(info.Types[n.X]) &&
				isInexactFactor(info.Types[n.Y]) && mayReachSum(info, parents)
		}
		if unportable {
			found = append(found, n)
		}
		return true
	})
	return found
}

func isInexactFunction(object types.Object) bool {
	if _, ok := object.(*types.Func); !ok || object.Pkg() == nil {
		return false
	}
	switch object.Pkg().Path() {
	case "math":
		return !slices.Contains(exactFunctions, object.Name())
	case "math/rand", "math/rand/v2":
		return slices.Contains([]string{"ExpFloat64", "NormFloat64", "NewZipf"}, object.Name())
	}
	return false
}

// isInexactFactor reports whether a factor is a floating-point number other than a constant power of two.
func isInexactFactor(factor types.TypeAndValue) bool {
	if basic, ok := factor.Type.Underlying().(*types.Basic); !ok || basic.Info()&types.IsFloat == 0 {
		return false
	}
	if factor.Value == nil {
		return true
	}
	value, _ := constant.Float64Val(factor.Value)
	fraction, _ := math.Frexp(value)
	return math.Abs(fraction) != 0.5
}

// mayReachSum reports whether the value of an expression with these parents may be added before it is rounded.
func mayReachSum(info *types.Info, parents []ast.Node) bool {
	switch parent := parents[len(parents)-1].(type) {
	case *ast.ParenExpr, *ast.UnaryExpr:
		return mayReachSum(info, parents[:len(parents)-1])
	case *ast.BinaryExpr:
		return parent.Op == token.ADD || parent.Op == token.SUB
	case *ast.CallExpr:
		if f := typeutil.StaticCallee(info, parent); f != nil {
			return f.Pkg().Path() != "math" && f.Pkg().Path() != "fmt"
		}
		return !info.Types[parent.Fun].IsType() && !info.Types[parent.Fun].IsBuiltin()
	}
	return true
}
