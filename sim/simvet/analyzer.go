package simvet

import (
	"go/token"

	"golang.org/x/tools/go/analysis"

	"github.com/windtunnel/windtunnel/internal/simlib/vet"
)

// Analyzer reports everything in a package that would make a run inside a World depend on something other than
// its schedule. It ignores test files and generated files.
var Analyzer = &analysis.Analyzer{
	Name: "simvet",
	Doc:  "report what makes a simulated run irreproducible, with what to use instead",
	URL:  "https://pkg.go.dev/github.com/windtunnel/windtunnel/sim/simvet",
	Run: func(pass *analysis.Pass) (any, error) {
		p := vet.Package{Fset: pass.Fset, Files: pass.Files, Types: pass.Pkg, Info: pass.TypesInfo}
		vet.Check(p, vet.Selection{}, func(at token.Pos, f Finding) { pass.Reportf(at, "%s", f.Message) })
		return nil, nil
	},
}
