package typetest

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

const pool = `package pool

import (
	"context"
	"io"
	"time"
)

type Pool struct{}

func New(size int, idle time.Duration, log io.Writer) (*Pool, error) { return nil, nil }

func (*Pool) Acquire(ctx context.Context) (*Resource, error) { return nil, nil }
func (*Pool) Close()                                         {}
func (*Pool) String() string                                 { return "" }
func (*Pool) grow()                                          {}

func (*Pool) Size[T ~int]() T       { return 0 }
func (*Pool) Each[T any](f func(T)) {}

type Resource struct{}

func (*Resource) Release() {}

type Cache[K comparable, V any] struct{}

func NewCache[K comparable, V any]() *Cache[K, V] { return nil }

func (*Cache[K, V]) Get(key K) V { panic(key) }

type Empty struct{}
type Doer interface{ Do() }
`

func TestTestsAreWrittenForMethodsAndTheirResults(t *testing.T) {
	folder := t.TempDir()
	for name, text := range map[string]string{
		"go.mod": "module example.com/pool\n\ngo 1.27\n", "pool.go": pool,
		"pool_ops_test.go": "", // empty, as the shell creates it for: windtunnel ops Pool > pool_ops_test.go
	} {
		require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600))
	}

	draft, err := Write(folder, "Pool")
	require.NoError(t, err)
	require.Equal(t, `package pool_test

import (
	"io"
	"testing"
	"time"

	"example.com/pool"
	"github.com/windtunnel/windtunnel/sim/ops"
)

func TestPoolOperations(t *testing.T) {
	ops.Check(t, func() *pool.Pool {
		value, err := pool.New(2, time.Second, io.Discard)
		if err != nil {
			t.Fatal(err)
		}
		return value
	},
		(*pool.Pool).Acquire,
		ops.Last((*pool.Pool).Close),
		(*pool.Pool).String,
		(*pool.Resource).Release,
	// left out: Size (it has type parameters)
	// left out: Each (it has type parameters)
	)
}
`, string(draft.Source))
	require.Equal(t, "pool_ops_test.go", filepath.Base(draft.Path))
	require.False(t, draft.CanImport) // the module does not require windtunnel

	draft, err = Write(folder, "example.com/pool.Cache")
	require.NoError(t, err)
	require.Contains(t, string(draft.Source), "func() *pool.Cache[int, int] { return pool.NewCache[int, int]() },\n"+
		"\t\t(*pool.Cache[int, int]).Get,\n")

	for name, problem := range map[string]string{
		"Missing":   "package example.com/pool has no type Missing; it has Cache, Doer, Empty, Pool, Resource",
		"Empty":     "Empty has no exported methods",
		"Doer":      "Doer is an interface, and no function of its package returns one; name a type that implements",
		"./no.Pool": "./no: stat ",
		"./pool":    "./pool has no type: write it after the package, as in ./pool.Pool",
	} {
		_, err := Write(folder, name)
		require.ErrorContains(t, err, problem)
	}
}

// The tests that Write generates for all kinds of types have the expected parts, and pass go vet.
func TestTestsOfAllKindsOfTypesCompile(t *testing.T) {
	need.Compiler(t)
	root, err := filepath.Abs("testdata")
	require.NoError(t, err)
	replace := map[string]string{}
	for name, contains := range map[string][]string{
		"./kinds.Store":      {"func() kinds.Store { return kinds.NewStore() }", "ops.Last(kinds.Store.Close)"},
		"./kinds.Ordered":    {"(*kinds.Ordered[int, []byte]).Put", "kinds.NewOrdered[int, []byte]("},
		"./kinds.Server":     {"kinds.NewServer(", "ops.Arg(func(int) kinds.Request { return kinds.Request{} })"},
		"./kinds.queue":      {"package kinds\n", "func() *queue { return newQueue(2) }", "(*queue).put"},
		"./kinds.Embedding":  {"total: nil /* EDIT", "(*Embedding).Len", "(*Embedding).Add,\n\t)"},
		"./kinds.Überblick":  {"func TestÜberblickOperations("},
		"./kinds.Value":      {"value := kinds.MakeValue()", "return &value"},
		"./kinds.Idempotent": {"ops.Last((*kinds.Idempotent).Close),\n\t\tops.Last((*kinds.Idempotent).Close)"},
		"./kinds.Swept":      {"ops.Last((*Swept).StopJanitor)"},
		"./internal/in.Lock": {"(*in.Lock).Lock"},
		"./program.server":   {"package main\n", "(*server).handle"},
	} {
		draft, err := Write(root, name)
		require.NoError(t, err, name)
		for _, part := range contains {
			require.Contains(t, string(draft.Source), part)
		}
		copied := filepath.Join(t.TempDir(), "written.go")
		require.NoError(t, os.WriteFile(copied, draft.Source, 0o600))
		folder, typeName := name[:strings.LastIndexByte(name, '.')], name[strings.LastIndexByte(name, '.')+1:]
		replace[filepath.Join(root, folder, typeName+"_test.go")] = copied
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	require.NoError(t, err)
	list := filepath.Join(t.TempDir(), "overlay.json")
	require.NoError(t, os.WriteFile(list, overlay, 0o600))
	command := exec.Command("go", "vet", "-overlay", list, "./kinds", "./internal/in", "./program")
	command.Dir = root
	out, err := command.CombinedOutput()
	require.NoError(t, err, "%s", out)
}
