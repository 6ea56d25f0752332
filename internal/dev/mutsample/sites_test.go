package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// everyForm is Go source with each form of condition and statement that findMutants handles or must skip.
const everyForm = `package p

type flag bool

func f(n int, set flag, done func(func())) int {
	m := 0
	defer done(func() { m++; return })
	for m < n {
		switch {
		case n > 3, n < 1:
			continue
		case n == 2:
			fallthrough
		default:
			break
		}
	}
	switch n {
	case 1:
		m += 2
	}
	if m = 1; set {
		return m
	}
	panic(n)
}
`

func TestMutantsAreConditionsAndStatementsThatCanBeDropped(t *testing.T) {
	mutants, err := findMutants("p.go", []byte(everyForm))
	require.NoError(t, err)
	var found []string
	for _, m := range mutants {
		found = append(found, strings.TrimPrefix(m.String(), "p.go:"))
	}
	assert.ElementsMatch(t, []string{
		"7: drop defer done(func() { m++; return })", "7: drop m++", "7: drop return", "8: negate m < n",
		"10: negate n > 3", "10: negate n < 1", "11: drop continue", "12: negate n == 2", "15: drop break",
		"20: drop m += 2", "22: negate set",
	}, found)
}

func TestAllMutantsOfAFileCompileTogetherOnTheirLines(t *testing.T) {
	mutants, err := findMutants("p.go", []byte(everyForm))
	require.NoError(t, err)
	source := string(instrument("p.go", []byte(everyForm), sample(mutants, 1, len(mutants))))
	assert.Equal(t, len(mutants), strings.Count(source, "mutsampleOn("))
	assert.Equal(t, strings.Count(everyForm, "\n"), strings.Count(source, "\n"))
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, "p.go", source+"func mutsampleOn(int) bool { return false }", 0)
	require.NoError(t, err)
	_, err = new(types.Config).Check("p", positions, []*ast.File{file}, nil)
	require.NoError(t, err)
}

func TestASampleDependsOnItsSeedAndFavoursNoMutant(t *testing.T) {
	var all []mutant
	for i := range 10 {
		all = append(all, mutant{operator: drop, file: "p.go", start: i})
	}
	assert.Equal(t, sample(all, 1, 5), sample(all, 1, 5))
	drawn := map[mutant]int{}
	for seed := range uint64(1000) {
		for _, m := range sample(all, seed, 3) {
			drawn[m]++
		}
	}
	for _, m := range all {
		assert.InDelta(t, 300, drawn[m], 60, "%d", m.start)
	}
}
