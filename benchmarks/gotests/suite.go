package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/benchmarks/machine"
)

// result is what was measured for a module.
type result struct {
	Module  string    `json:"module"`
	Version string    `json:"version"`
	Machine string    `json:"machine"`
	Error   string    `json:"error,omitempty"` // why the rest is incomplete
	Native  native    `json:"native"`
	Tests   []tested  `json:"tests"`
	Found   []finding `json:"found"`
	Runs    int       `json:"runs"`
	Seconds float64   `json:"seconds"` // of the search
	Verdict float64   `json:"verdict"` // seconds from the start of windtunnel test to its end
}

// native is one run of all tests by plain go test.
type native struct {
	Passed  int      `json:"passed"`           // top-level tests, skipped ones included
	Failed  []string `json:"failed,omitempty"` // names
	Seconds float64  `json:"seconds"`          // without the build
}

// tested and finding are lines that windtunnel test --json prints.
type tested struct {
	Package string  `json:"package"`
	Test    string  `json:"test"`
	Runs    int     `json:"runs"`
	Reason  string  `json:"reason,omitempty"`
	Seconds float64 `json:"seconds,omitempty"` // of one run without delays
}

type finding struct {
	Package string            `json:"package"`
	Test    string            `json:"test"`
	Kind    string            `json:"kind"`
	Key     string            `json:"key"`
	Message string            `json:"message"`
	Times   int               `json:"times"`
	Runs    int               `json:"runs"`
	Held    []json.RawMessage `json:"held,omitempty"`
	Native  *struct {
		Runs   int `json:"runs"`
		Failed int `json:"failed"`
	} `json:"native,omitempty"`
	NotTried string `json:"not_tried,omitempty"`
	File     string `json:"file,omitempty"`
	Replays  bool   `json:"replays"` // its file gives a failure again
}

// run copies a module, and runs its tests with windtunnel, and with plain go test if -native is set.
func (m module) run(ctx context.Context, s settings) (result, error) {
	r := result{Module: m.path, Version: m.version, Machine: machine.Describe()}
	folder, err := m.copyTo(ctx, s.out)
	if err != nil {
		return r, err
	}
	if s.native {
		if r.Native, err = m.runNative(ctx, folder); err != nil {
			return r, err
		}
		fmt.Printf("  go test: %d pass, %d fail, in %.1f s\n", r.Native.Passed, len(r.Native.Failed), r.Native.Seconds)
	}
	err = m.runSearch(ctx, s, folder, &r)
	for i := range r.Found {
		r.Found[i].Replays = m.replay(ctx, s, folder, r.Found[i].File)
	}
	fmt.Printf("  windtunnel test: %d tests, %d failures\n", len(r.Tests), len(r.Found))
	return r, err
}

// copyTo copies the module out of the module cache, with what its tests need in the cache, and returns the folder.
func (m module) copyTo(ctx context.Context, out string) (string, error) {
	folder := filepath.Join(out, m.name())
	if _, err := os.Stat(folder); err == nil {
		return folder, nil // with the failures that were found before, which are replayed
	}
	text, err := output(ctx, out, "go", "mod", "download", "-json", m.path+"@"+m.version)
	if err != nil {
		return "", err
	}
	var downloaded struct{ Dir string }
	if err := json.Unmarshal(text, &downloaded); err != nil {
		return "", err
	}
	partial := folder + ".partial"
	if err := os.RemoveAll(partial); err != nil {
		return "", err
	}
	if err := copyFolder(partial, downloaded.Dir); err != nil {
		return "", err
	}
	if _, err := os.Stat(filepath.Join(partial, "go.mod")); errors.Is(err, fs.ErrNotExist) {
		for _, args := range [][]string{{"mod", "init", m.path}, {"mod", "tidy"}} {
			if _, err := output(ctx, partial, "go", args...); err != nil {
				return "", err
			}
		}
	}
	// The tests have no network, so that whatever they import must be there before.
	list := append([]string{"list", "-deps", "-test"}, m.patterns()...)
	if _, err := output(ctx, partial, "go", list...); err != nil {
		return "", err
	}
	return folder, os.Rename(partial, folder)
}

func (m module) name() string {
	return strings.NewReplacer("/", "_", "+", "_").Replace(m.path + "@" + m.version)
}

func (m module) patterns() []string {
	if m.packages == "" {
		return []string{"./..."}
	}
	return strings.Fields(m.packages)
}

// copyFolder copies a folder of the module cache, whose files are read-only.
func copyFolder(to, from string) error {
	return filepath.WalkDir(from, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		relative, err := filepath.Rel(from, path)
		if err != nil {
			return err
		}
		target := filepath.Join(to, relative)
		if entry.IsDir() {
			return os.MkdirAll(target, 0o755)
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		return os.WriteFile(target, text, 0o644)
	})
}

// maxNative is how long plain go test may take for one package.
const maxNative = 4 * time.Minute

func (m module) runNative(ctx context.Context, folder string) (native, error) {
	args := []string{"go", "test", "-json", "-count=1", "-p=1", "-vet=off", "-timeout=" + maxNative.String(),
		"-run=^Test", // examples may connect to anything, and are not searched
	}
	if m.skip != "" {
		args = append(args, "-skip="+m.skip)
	}
	command := private(ctx, folder, append(args, m.patterns()...)...)
	out, err := command.Output()
	if failed := (*exec.ExitError)(nil); err != nil && !errors.As(err, &failed) {
		return native{}, err
	}
	var n native
	lines := bufio.NewScanner(bytes.NewReader(out))
	lines.Buffer(nil, len(out)+1)
	for lines.Scan() {
		var event struct {
			Action, Package, Test string
			Elapsed               float64
		}
		if json.Unmarshal(lines.Bytes(), &event) != nil {
			continue // a message of the go command
		}
		ended := event.Action == "pass" || event.Action == "fail" || event.Action == "skip"
		switch {
		case !ended || strings.Contains(event.Test, "/"):
		case event.Test == "":
			n.Seconds += event.Elapsed
		case !strings.HasPrefix(event.Test, "Test"): // examples and fuzz tests
		case event.Action == "fail":
			n.Failed = append(n.Failed, event.Test)
		default:
			n.Passed++
		}
	}
	if n.Passed+len(n.Failed) == 0 {
		return n, fmt.Errorf("go test ran nothing: %s", lastLine(out))
	}
	return n, nil
}

func (m module) runSearch(ctx context.Context, s settings, folder string, r *result) error {
	args := []string{
		s.windtunnel, "test", "--json", "--for", s.search.String(), "--seed", fmt.Sprint(s.seed),
		"--seeds", fmt.Sprint(s.runs), "--parallel", "1", "--shrink", "5s",
	}
	if m.skip != "" {
		args = append(args, "--skip", m.skip)
	}
	command := private(ctx, folder, append(args, m.patterns()...)...)
	var out bytes.Buffer
	messages, err := os.Create(folder + ".txt") // the reports for people
	if err != nil {
		return err
	}
	defer messages.Close()
	command.Stdout, command.Stderr = &out, messages
	started := time.Now()
	err = command.Run()
	r.Verdict = time.Since(started).Seconds()
	failed := (*exec.ExitError)(nil)
	if err != nil && (!errors.As(err, &failed) || failed.ExitCode() != 1) {
		text, _ := os.ReadFile(messages.Name())
		return fmt.Errorf("windtunnel test: %w: %s", err, lastLine(text))
	}
	return r.read(out.Bytes())
}

// replay reports whether a failure file gives a failure again, in a call of its own.
func (m module) replay(ctx context.Context, s settings, folder, file string) bool {
	if file == "" {
		return false
	}
	args := []string{s.windtunnel, "test", "--replay", file}
	if m.skip != "" {
		args = append(args, "--skip", m.skip)
	}
	failed := (*exec.ExitError)(nil)
	return errors.As(private(ctx, folder, args...).Run(), &failed) && failed.ExitCode() == 1
}

// read takes over the lines that windtunnel test --json has printed.
func (r *result) read(lines []byte) error {
	ended := false
	for line := range bytes.Lines(lines) {
		var kind struct{ Type, Message string }
		if err := json.Unmarshal(line, &kind); err != nil {
			return fmt.Errorf("windtunnel test printed %q: %w", line, err)
		}
		var err error
		switch kind.Type {
		case "test":
			r.Tests = append(r.Tests, tested{})
			err = json.Unmarshal(line, &r.Tests[len(r.Tests)-1])
		case "failure":
			r.Found = append(r.Found, finding{})
			err = json.Unmarshal(line, &r.Found[len(r.Found)-1])
		case "problem":
			r.Error = kind.Message
		case "end":
			ended = true
			totals := struct {
				Runs    int
				Seconds float64
			}{}
			err = json.Unmarshal(line, &totals)
			r.Runs, r.Seconds = totals.Runs, totals.Seconds
		}
		if err != nil {
			return err
		}
	}
	if !ended {
		return errors.New("windtunnel test has printed no totals")
	}
	return nil
}

// readResult returns the kept result of a module. The error is fs.ErrNotExist if there is none.
func readResult(out string, m module) (result, error) {
	text, err := os.ReadFile(filepath.Join(out, m.name()+".json"))
	if err != nil {
		return result{}, err
	}
	var r result
	if err := json.Unmarshal(text, &r); err != nil {
		return result{}, fmt.Errorf("%s: %w", m.name(), err)
	}
	return r, nil
}

func (r result) write(out string) error {
	text, err := json.MarshalIndent(r, "", "\t")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(out, module{path: r.Module, version: r.Version}.name()+".json"), text, 0o644)
}
