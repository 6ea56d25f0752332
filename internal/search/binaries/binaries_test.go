package binaries

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/gotool"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// A module has a package whose test binary prints the inputs that it was built from.
type module struct {
	t             *testing.T
	folder, cache string
	recipe        Recipe
}

func newModule(t *testing.T) *module {
	need.Compiler(t)
	toolchain, err := overlay.FindToolchain(t.Context(), ".")
	require.NoError(t, err)
	m := &module{t, t.TempDir(), t.TempDir(), Recipe{Overlay: overlay.Overlay{Toolchain: toolchain}, Tests: true}}
	m.write("go.mod", "module m\n\ngo 1.25\n")
	m.write("a.go", `package m; import (_ "embed"; "m/b")
		//go:embed embedded
		var embedded string
		var linked, more = "old", ""
		func Text() string { return "source" + b.Text() + embedded + linked + more }`)
	m.write("a_test.go", `package m; import "testing"; func TestMain(*testing.M) { print(Text()) }`)
	m.write("tagged.go", "//go:build tagged\n\npackage m; func init() { more += `new-tag` }")
	m.write("embedded", "old")
	m.write("b/b.go", `package b; import "m/c"; func Text() string { return c.Text() }`)
	m.writeIndirect("old")
	return m
}

func (m *module) write(name, text string) string {
	path := filepath.Join(m.folder, name)
	require.NoError(m.t, os.MkdirAll(filepath.Dir(path), 0o700))
	require.NoError(m.t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// writeIndirect changes a dependency without changing the compiled packages that import it.
func (m *module) writeIndirect(text string) {
	m.write("c/c.go", fmt.Sprintf("package c\n//go:noinline\nfunc Text() string { return %q }", text))
}

func (m *module) addToGOFLAGS(flag string) {
	flags := &m.recipe.Overlay.Toolchain.Flags
	*flags = string(gotool.Defaults(*flags).Plus(flag))
}

// build returns what the binary prints, and whether it was linked. It calls beforeLink, unless it is nil, after the key
// is computed and before the binary is linked.
func (m *module) build(beforeLink func()) (printed string, isLinked bool) {
	ctx, binary := m.t.Context(), filepath.Join(m.t.TempDir(), "m.test.exe")
	batch := Restore(ctx, m.cache, m.recipe, Target{m.folder, "m", binary})
	require.NoError(m.t, batch.Build(binary, func() error {
		isLinked = true
		if beforeLink != nil {
			beforeLink()
		}
		return m.recipe.Overlay.Build(ctx, m.folder, ".", binary, m.recipe.Flags...)
	}))
	batch.Keep(ctx) // stores the new binary in the cache
	out, err := exec.CommandContext(ctx, binary).CombinedOutput()
	require.NoError(m.t, err, "%s", out)
	return string(out), isLinked
}

// requireNew checks that the next binary prints a text, and that a further build takes that binary from the cache.
func (m *module) requireNew(text string) {
	m.t.Helper()
	printed, _ := m.build(nil)
	require.Contains(m.t, printed, text)
	again, isLinked := m.build(nil)
	require.Equal(m.t, printed, again)
	require.False(m.t, isLinked, text)
}

func TestAnUnchangedBinaryIsNotLinkedAgain(t *testing.T) {
	m := newModule(t)
	m.requireNew("source")
	m.writeIndirect("new-dependency")
	m.requireNew("new-dependency")
	kept, err := filepath.Glob(filepath.Join(m.cache, "binaries", "*", "*"))
	require.NoError(t, err)
	require.Len(t, kept, 1, "an edit replaces the binary")
}

func TestNoChangeLeavesAStaleBinary(t *testing.T) {
	need.Full(t)
	m := newModule(t)
	m.requireNew("source")
	adds := func(text string) string { return fmt.Sprintf("package m; func init() { more += %q }", text) }
	for _, c := range []struct {
		want   string
		change func()
	}{
		{"new-file", func() { m.write("more.go", adds("new-file")) }},
		{"new-text", func() { m.write("more.go", adds("new-text")) }},
		{"new-test", func() { m.write("more_test.go", adds("new-test")) }},
		{"new-external", func() { m.write("x_test.go", "package m_test; func init() { print(`new-external`) }") }},
		{"new-embed", func() { m.write("embedded", "new-embed") }},
		{"new-tag", func() { m.addToGOFLAGS("-tags=tagged") }},
		{"new-ldflags", func() { m.addToGOFLAGS("-ldflags=-X=m.linked=new-ldflags") }},
		{"new-flag", func() { m.recipe.Flags = []string{"-ldflags=-X=m.linked=new-flag"} }},
		{"new-overlay", func() {
			replace := map[string]string{filepath.Join(m.folder, "more.go"): m.write("instead", adds("new-overlay"))}
			var err error
			m.recipe.Overlay.File, err = gotool.WriteOverlay(replace, m.folder)
			require.NoError(t, err)
		}},
		{"new-replacement", func() { m.write("instead", adds("new-replacement")) }},
		{"panicked", func() {
			m.write("more_test.go", `package m
				func report() { if recover() != nil { print("panicked") } else { print("nil") } }
				func init() { defer report(); panic(nil) }`)
		}},
		{"nil", func() { m.write("go.mod", "module m\n\ngo 1.25\n\ngodebug panicnil=1\n") }},
	} {
		c.change()
		m.requireNew(c.want)
	}
}

func TestNoChangeOfCCodeLeavesAStaleBinary(t *testing.T) {
	need.Full(t)
	need.CC(t)
	need.Linux(t)
	m := newModule(t)
	uses := func(preamble string) {
		m.write("c/c.go", "package c\n/*\n"+preamble+"\n*/\nimport \"C\"\n"+
			"func Text() string { return `value-` + string(rune('0'+C.value())) }")
	}
	uses("#cgo LDFLAGS: -lm\nint value(void) { return VALUE; }")
	for _, value := range []string{"1", "2"} {
		t.Setenv("CGO_CFLAGS", "-DVALUE="+value)
		m.requireNew("value-" + value)
	}
	uses("#cgo LDFLAGS: -L${SRCDIR}/../lib -lvalue\nint value(void);")
	for _, value := range []string{"3", "4"} {
		source := m.write("lib/value.c", "int value(void) { return "+value+"; }")
		archive := exec.Command("sh", "-c", "cc -c value.c && ar rcs libvalue.a value.o")
		archive.Dir = filepath.Dir(source)
		require.NoError(t, archive.Run())
		printed, _ := m.build(nil)
		require.Contains(t, printed, "value-"+value, "the go command does not track the library")
	}
}

func TestAnotherLinkerOrSettingGivesAnotherKey(t *testing.T) {
	need.Symlinks(t)
	m := newModule(t)
	toolchain, root := &m.recipe.Overlay.Toolchain, t.TempDir()
	require.NoError(t, os.Symlink(filepath.Join(toolchain.Root, "bin"), filepath.Join(root, "bin")))
	toolchain.Root = root
	tools := filepath.Join(root, "pkg", "tool", runtime.GOOS+"_"+runtime.GOARCH)
	require.NoError(t, os.MkdirAll(tools, 0o700))
	writeLinker := func(text string) {
		for _, name := range []string{"link", "link.exe"} {
			require.NoError(t, os.WriteFile(filepath.Join(tools, name), []byte(text), 0o600))
		}
	}
	seen := map[string]bool{}
	for _, change := range []func(){
		func() { writeLinker("old") },
		func() { writeLinker("new") },
		func() { t.Setenv("GO_EXTLINK_ENABLED", "0") },
		func() { m.addToGOFLAGS("-buildmode=pie") },
	} {
		change()
		hash, ok := m.recipe.linkerHash(t.Context(), m.folder)
		require.True(t, ok)
		require.NotContains(t, seen, hash)
		seen[hash] = true
	}
	for _, flags := range []string{"-a", "-ldflags=-extldflags=-lvalue"} {
		toolchain.Flags = flags
		_, ok := m.recipe.linkerHash(t.Context(), m.folder)
		require.False(t, ok, flags)
	}
}

func TestAFileSavedDuringTheBuildLeavesNoStaleBinary(t *testing.T) {
	m := newModule(t)
	printed, _ := m.build(func() { m.writeIndirect("saved") })
	require.Contains(t, printed, "saved")
	m.writeIndirect("old")
	printed, _ = m.build(nil)
	require.NotContains(t, printed, "saved")
}

func TestTheBinaryOfAFailedBuildIsNotKept(t *testing.T) {
	m := newModule(t)
	binary, complaint := filepath.Join(t.TempDir(), "m.test"), errors.New("go vet complains")
	batch := Restore(t.Context(), m.cache, m.recipe, Target{m.folder, "m", binary})
	err := batch.Build(binary, func() error { return errors.Join(complaint, os.WriteFile(binary, nil, 0o600)) })
	require.ErrorIs(t, err, complaint)
	batch.Keep(t.Context())
	require.NoDirExists(t, filepath.Join(m.cache, "binaries"))
}

func TestOnlyAnIntactBinaryWithItsKeyIsRestored(t *testing.T) {
	entry, key := filepath.Join(t.TempDir(), "entry"), digest("key")
	built, restored := filepath.Join(t.TempDir(), "built"), filepath.Join(t.TempDir(), "restored")
	require.NoError(t, os.WriteFile(built, []byte("a whole binary"), 0o600))
	require.NoError(t, store(entry, key, built))
	require.False(t, restore(entry, digest("other"), restored))
	require.True(t, restore(entry, key, restored))
	require.True(t, restore(entry, key, restored), "restore overwrites an existing binary")

	files, err := filepath.Glob(filepath.Join(entry, "*"))
	require.NoError(t, err)
	require.NoError(t, os.Truncate(files[0], 7))
	require.False(t, restore(entry, key, restored))
	require.NoFileExists(t, restored)
}

func TestOnlyTheSystemsCLibraryMayBeLinked(t *testing.T) {
	for flags, reads := range map[string]bool{
		"": false, "-O2 -g": false, "-lm -ldl -pthread": false,
		"-lmine": true, "-L/opt -lm": true, "libvalue.a": true, "-Wl,-T,script": true,
	} {
		require.Equal(t, reads, readsLibraries(strings.Fields(flags)), flags)
	}
}
