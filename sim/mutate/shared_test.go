package mutate

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// Mutants that change only function bodies are compiled into one binary. It has a copy of the changed body for each
// mutant, selected by an environment variable, and all code keeps its source position.
func TestMutantsThatChangeBodiesShareABuild(t *testing.T) {
	root := t.TempDir()
	source := `package a

var size = 1

func (q *queue) push(x int) (n int) {
	q.all = append(q.all, x)
	return size
}

func last(q *queue) int { return 1 }
`
	for _, name := range []string{"a.go", "b.go"} {
		require.NoError(t, os.WriteFile(filepath.Join(root, name), []byte(source), 0o600))
	}
	edit := func(function, before, after string) Edit {
		return Edit{File: "a.go", Func: function, Old: before, New: after}
	}
	two := []Edit{edit("(*queue).push", "size", "max(size, 2)"), edit("last", "1", "2")}
	c, err := combine(root, []Mutant{
		{ID: "value", Edits: []Edit{edit("var size", "1", "2")}},
		{ID: "signature", Edits: []Edit{edit("last", "int", "int32")}},
		{ID: "gone", Edits: []Edit{{File: "b.go", Func: "last", Old: "1", New: "2"}, edit("pop", "x", "y")}},
		{ID: "one", Edits: []Edit{edit("(*queue).push", "q.all, x", "nil, x")}}, {ID: "two", Edits: two},
	})
	require.NoError(t, err)
	require.Len(t, c.mutants, 2, "the others are built on their own")
	// The last argument of combined says whether the compiler's messages are to name the mutant.
	text, err := c.files["a.go"].combined("a.go", c.mutants, false)
	require.NoError(t, err)
	require.Equal(t, `package a; import mutantOS "os"

var size = 1

func (q *queue) push(x int) (n int) {if mutant0_a_go {/*line :5:38*/
	q.all = append(nil, x)
	return size

} else if mutant1_a_go {/*line :5:38*/
	q.all = append(q.all, x)
	return max(size, 2)

} else {/*line :5:38*/
	q.all = append(q.all, x)
	return size

}/*line :8:1*/}

func last(q *queue) int {if mutant1_a_go {/*line :10:26*/ return 2`+" "+`
} else {/*line :10:26*/ return 1`+" "+`
}/*line :10:36*/}

var mutant0_a_go = mutantOS.Getenv("WINDTUNNEL_MUTANT") == "one"

var mutant1_a_go = mutantOS.Getenv("WINDTUNNEL_MUTANT") == "two"
`, text)
	text, err = c.files["b.go"].combined("b.go", c.mutants, true)
	require.NoError(t, err)
	require.Equal(t, source, text)
}

func TestOnlyMutantsOfFunctionBodiesCanBeActivatedAtRunTime(t *testing.T) {
	root := t.TempDir()
	const source = "package a\n\nvar size = 1\n\nfunc last() int { return 1 }\n"
	require.NoError(t, os.WriteFile(filepath.Join(root, "a.go"), []byte(source), 0o600))
	overlay, switches, err := ApplySwitched(root, t.TempDir(), []Mutant{
		{ID: "value", Edits: []Edit{{File: "a.go", Func: "var size", Old: "1", New: "2"}}},
		{ID: "body", Edits: []Edit{{File: "a.go", Func: "last", Old: "1", New: "2"}}},
	})
	require.NoError(t, err)
	require.Equal(t, map[string]string{"body": "WINDTUNNEL_MUTANT=body"}, switches)
	require.FileExists(t, overlay)
}
