package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"

	"github.com/windtunnel/windtunnel/benchmarks/machine"
	"github.com/windtunnel/windtunnel/internal/gotest/search"
)

// kernel is a small program with a concurrency bug of a well-known project: one test.
type kernel struct {
	name string // "blocking/etcd/6708"
	test string
}

const kernelsFolder = "gobench/goker"

// runKernels searches the kernels of a checkout until each has shown its bug, with -native also by plain go test.
func runKernels(ctx context.Context, s settings, checkout string) error {
	if os.Getenv(insidePrivate) == "" {
		return runKernelsInPrivate(ctx, &s)
	}
	root := filepath.Join(checkout, kernelsFolder)
	kernels, err := findKernels(root, s)
	if err != nil {
		return err
	}
	b := &bench{folder: filepath.Join(s.out, "goker"), s: s}
	if err := b.prepare(root); err != nil {
		return err
	}
	if s.corrected {
		return b.runCorrected(ctx, kernels)
	}
	if err := b.openSeeded(ctx); err != nil {
		return err
	}
	fmt.Printf("%s\n\n| kernel | windtunnel | go test |\n|---|---|---|\n", machine.Describe())
	var printing sync.Mutex
	found := map[string]*[3]int{"blocking": {}, "nonblocking": {}}
	inParallel(len(kernels), func(i int) {
		if ctx.Err() != nil {
			return
		}
		k := kernels[i]
		seeded, plain := b.searchSeeded(ctx, k), verdict{how: "not run"}
		if s.native {
			plain = b.searchPlain(ctx, k)
		}
		printing.Lock()
		defer printing.Unlock()
		fmt.Printf("| %s | %s | %s |\n", k.name, seeded, plain)
		n := found[k.class()]
		n[0]++
		n[1] += min(seeded.run, 1)
		n[2] += min(plain.run, 1)
	})
	fmt.Println()
	for _, class := range slices.Sorted(maps.Keys(found)) {
		n := found[class]
		fmt.Printf("%s: %d kernels; found within %d runs: windtunnel %d\n", class, n[0], s.seeds, n[1])
		if s.native {
			fmt.Printf("%s: plain go test finds %d\n", class, n[2])
		}
	}
	return ctx.Err()
}

// runCorrected runs the kernels that have a correction. It returns an error if one of them fails.
func (b *bench) runCorrected(ctx context.Context, kernels []kernel) error {
	all, err := parseCorrections(corrections)
	if err != nil {
		return err
	}
	kernels = slices.DeleteFunc(kernels, func(k kernel) bool { return all[k.name] == nil })
	for _, k := range kernels {
		_, folder := b.binary("seeded", k)
		if err := all[k.name].apply(folder); err != nil {
			return err
		}
	}
	if err := b.openSeeded(ctx); err != nil { // the overlay has copies of some files
		return err
	}
	var printing sync.Mutex
	clean := 0
	inParallel(len(kernels), func(i int) {
		v := b.searchSeeded(ctx, kernels[i])
		printing.Lock()
		defer printing.Unlock()
		if v.how == notFound {
			clean++
		} else {
			fmt.Printf("%s fails although it is corrected: %v\n", kernels[i].name, v)
		}
	})
	fmt.Printf("%d of %d corrected kernels pass in %d runs each\n", clean, len(kernels), b.s.seeds)
	if clean < len(kernels) {
		return errors.Join(ctx.Err(), fmt.Errorf("%d false alarms", len(kernels)-clean))
	}
	return nil
}

// insidePrivate is set in the environment of the process that runs in the private network.
const insidePrivate = "WINDTUNNEL_GOTESTS_PRIVATE"

// runKernelsInPrivate runs this program again where there is only loopback.
func runKernelsInPrivate(ctx context.Context, s *settings) error {
	if err := s.prepare(ctx); err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	command := private(ctx, ".", append([]string{self}, os.Args[1:]...)...)
	command.Env = append(command.Env, insidePrivate+"=1")
	command.Stdout, command.Stderr = os.Stdout, os.Stderr
	return command.Run()
}

var kernelTest = regexp.MustCompile(`(?m)^func (Test\w+)\(`)

func findKernels(folder string, s settings) ([]kernel, error) {
	files, err := filepath.Glob(filepath.Join(folder, "*", "*", "*", "*_test.go"))
	if err != nil {
		return nil, err
	}
	var kernels []kernel
	for _, file := range files {
		name, err := filepath.Rel(folder, filepath.Dir(file))
		if err != nil {
			return nil, err
		}
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		test := kernelTest.FindSubmatch(text)
		if test == nil || !s.selected(name) {
			continue
		}
		kernels = append(kernels, kernel{name: name, test: string(test[1])})
	}
	if len(kernels) == 0 {
		return nil, fmt.Errorf("%s has no kernels that match %q", folder, s.only)
	}
	return kernels, nil
}

// bench runs kernels.
type bench struct {
	s      settings
	folder string
	seeded *builtModule
}

// leaks is added to each kernel for plain go test, which does not notice goroutines that stay. The seeded scheduler
// counts them by itself.
const leaks = `package %s

import (
	"os"
	"runtime"
	"testing"
	"time"
)

func TestMain(m *testing.M) {
	code := m.Run()
	for i := 0; i < 50; i++ {
		if runtime.NumGoroutine() == 1 {
			os.Exit(code)
		}
		time.Sleep(10 * time.Millisecond)
	}
	println("goroutines are left")
	os.Exit(1)
}
`

var packageClause = regexp.MustCompile(`(?m)^package (\w+)`)

// prepare copies the kernels twice: for seeded runs as they are, and for plain ones with a file that notices leaks.
func (b *bench) prepare(from string) error {
	for _, kind := range []string{"seeded", "plain"} {
		source := filepath.Join(b.folder, kind)
		if err := errors.Join(os.RemoveAll(source), copyFolder(source, from)); err != nil {
			return err
		}
		// The version decides what a loop variable is. It is that of the checkout.
		err := os.WriteFile(filepath.Join(source, "go.mod"), []byte("module goker\n\ngo 1.13\n"), 0o644)
		if err != nil {
			return err
		}
	}
	return addToPackages(filepath.Join(b.folder, "plain"), "windtunnel_leaks_test.go", leaks)
}

func (b *bench) openSeeded(ctx context.Context) (err error) {
	b.seeded, err = openModule(ctx, filepath.Join(b.folder, "seeded"), filepath.Join(b.folder, "binaries"))
	return err
}

// flags returns those of go test. A bug that does not block is a data race, or follows from one.
func (k kernel) flags() []string {
	if k.class() == "nonblocking" {
		return []string{"-race"}
	}
	return nil
}

func (k kernel) class() string {
	class, _, _ := strings.Cut(k.name, "/")
	return class
}

func (b *bench) buildPlain(ctx context.Context, k kernel) error {
	binary, folder := b.binary("plain", k)
	_, err := output(ctx, folder, "go", append([]string{"test", "-c", "-vet=off", "-o", binary}, k.flags()...)...)
	return err
}

// addToPackages writes a file into each folder with Go files, with the name of the package filled in.
func addToPackages(root, name, text string) error {
	return filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || !strings.HasSuffix(path, "_test.go") || filepath.Base(path) == name {
			return err
		}
		source, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		clause := packageClause.FindSubmatch(source)
		if clause == nil {
			return fmt.Errorf("%s has no package clause", path)
		}
		return os.WriteFile(filepath.Join(filepath.Dir(path), name), fmt.Appendf(nil, text, clause[1]), 0o644)
	})
}

func (b *bench) binary(kind string, k kernel) (binary, folder string) {
	folder = filepath.Join(b.folder, kind, k.name)
	return filepath.Join(folder, "kernel.test"), folder
}

// searchSeeded builds a kernel, and searches it until it shows its bug.
func (b *bench) searchSeeded(ctx context.Context, k kernel) verdict {
	p, err := b.seeded.build(ctx, k.name, k.flags()...)
	if err != nil {
		return verdict{how: err.Error()}
	}
	return b.seeded.firstFailure(ctx, p, k.test, search.Campaign{Base: b.s.seed, Seeds: b.s.seeds})
}

// searchPlain builds a kernel for plain go test, and runs it until it shows its bug.
func (b *bench) searchPlain(ctx context.Context, k kernel) verdict {
	if err := b.buildPlain(ctx, k); err != nil {
		return verdict{how: err.Error()}
	}
	for n := range b.s.seeds {
		how, err := b.runPlain(ctx, k)
		if err != nil {
			return verdict{how: err.Error()}
		}
		if how != "" {
			return verdict{n + 1, how}
		}
	}
	return verdict{how: notFound}
}

// runPlain runs a kernel once as go test does.
func (b *bench) runPlain(ctx context.Context, k kernel) (string, error) {
	binary, folder := b.binary("plain", k)
	limited, cancel := context.WithTimeout(ctx, maxRun)
	defer cancel()
	// Without a timeout of its own, the runtime notices by itself when all goroutines wait.
	command := exec.CommandContext(limited, binary, "-test.run=^"+k.test+"$", "-test.timeout=0")
	command.Dir = folder
	out, err := command.CombinedOutput()
	if err == nil || ctx.Err() != nil {
		return "", ctx.Err()
	}
	return symptom(out, limited.Err() != nil), nil
}

// symptom names what went wrong, from the output of a test.
func symptom(out []byte, timedOut bool) string {
	text := string(out)
	for _, s := range []struct{ text, name string }{
		{"WARNING: DATA RACE", "race"}, {"goroutines are left", "leak"}, {"deadlock", "deadlock"}, {"panic: ", "panic"},
		{"fatal error: ", "crash"},
	} {
		if strings.Contains(text, s.text) {
			return s.name
		}
	}
	if timedOut {
		return "no end"
	}
	return "failure"
}

// inParallel calls do for 0 to n-1, one at a time for each core.
func inParallel(n int, do func(int)) {
	next := make(chan int)
	var running sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		running.Go(func() {
			for i := range next {
				do(i)
			}
		})
	}
	for i := range n {
		next <- i
	}
	close(next)
	running.Wait()
}
