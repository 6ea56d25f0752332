package guest

import (
	"cmp"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
)

//go:embed trap
var librarySource embed.FS

//go:embed sqlite/hook.c
var sqliteHookSource string

// library returns the path of the compiled C library in the folder trap. It is preloaded into each guest, and
// intercepts the guest's system calls.
var library = sync.OnceValues(func() (string, error) {
	return install("preload.so", libraryDigest(), func(path string) error {
		return compileLibrary(path, runtime.GOARCH)
	})
})

// sqliteHook returns the path of a second library, which reports SQLite's statements to the host. Only a service on
// SQLite gets it.
var sqliteHook = sync.OnceValues(func() (string, error) {
	return install("sqlite.so", digest(runtime.GOARCH, sqliteHookSource), func(path string) error {
		compiler := compilerCommand()
		command := exec.Command(compiler[0], append(compiler[1:], "-O2", "-shared", "-fPIC", "-o", path,
			withoutShadowStack[runtime.GOARCH], "-x", "c", "-", "-ldl", "-lpthread")...)
		command.Stdin = strings.NewReader(sqliteHookSource)
		_, err := output(command)
		return err
	})
})

// install puts a library where guests can read it. It is compiled unless the cache has its version.
func install(name, version string, compile func(path string) error) (string, error) {
	folder, err := workspace()
	if err != nil {
		return "", err
	}
	compiled, err := cached("library-"+version, compile)
	if err != nil {
		return "", err
	}
	path := filepath.Join(folder, name)
	return path, errors.Join(copyFile(compiled, path), os.Chmod(path, 0o755))
}

func compilerCommand() []string {
	return strings.Fields(cmp.Or(strings.TrimSpace(os.Getenv("CC")), "cc"))
}

var libraryDigest = sync.OnceValue(func() string {
	texts := []string{runtime.GOARCH}
	names, _ := fs.Glob(librarySource, "*/*") // embedded files can be read
	for _, name := range names {
		text, _ := librarySource.ReadFile(name)
		texts = append(texts, string(text))
	}
	return digest(texts...)
})

// withoutShadowStack has, by GOARCH, the compiler flag that disables shadow stacks. Threads and child processes begin
// on stacks of their own, which a shadow stack would not allow.
var withoutShadowStack = map[string]string{"amd64": "-fcf-protection=none", "arm64": "-mbranch-protection=none"}

// compileLibrary writes the library to a path, and its source beside it.
func compileLibrary(path, arch string, flags ...string) error {
	compiler := compilerCommand()
	if _, err := exec.LookPath(compiler[0]); err != nil {
		return fmt.Errorf("servers need a C compiler once, and %s is not installed: "+
			"install gcc and libc6-dev, or set CC", compiler[0])
	}
	if err := os.CopyFS(filepath.Dir(path), librarySource); err != nil {
		return err
	}
	if err := writeCallNames(compiler, filepath.Join(filepath.Dir(path), "trap", "call_names.h")); err != nil {
		return err
	}
	sources, _ := fs.Glob(librarySource, "trap/*.c") // the pattern is valid
	command := exec.Command(compiler[0], slices.Concat(compiler[1:], []string{"-O2"}, flags, []string{
		"-Wl,-z,initfirst,-z,now", "-fno-strict-aliasing", withoutShadowStack[arch], "-U_FORTIFY_SOURCE",
		"-shared", "-fPIC", "-o", path,
	}, sources, []string{"-ldl", "-lpthread"})...)
	command.Dir = filepath.Dir(path)
	_, err := output(command)
	return err
}

var callDefinition = regexp.MustCompile(`(?m)^#define __NR(?:3264)?_(\w{1,31}) (\d{1,3})$`)

// writeCallNames writes the names of the system calls that the compiler knows, as the elements of an array.
func writeCallNames(compiler []string, path string) error {
	command := exec.Command(compiler[0], slices.Concat(compiler[1:], []string{"-E", "-dM", "-x", "c", "-"})...)
	command.Stdin = strings.NewReader("#include <sys/syscall.h>\n")
	macros, err := output(command)
	if err != nil {
		return err
	}
	var elements []byte
	for _, match := range callDefinition.FindAllStringSubmatch(macros, -1) {
		elements = fmt.Appendf(elements, "[%s] = %q,\n", match[2], match[1])
	}
	return os.WriteFile(path, elements, 0o644)
}

// output runs a command. Its error has what the command has printed.
func output(command *exec.Cmd) (string, error) {
	printed, err := command.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", command.Args[0], err, strings.TrimSpace(string(printed)))
	}
	return string(printed), nil
}
