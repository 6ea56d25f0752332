// Command projects runs the unmodified database tests of public Go projects under `windtunnel test --with`.
//
//	go run ./projects                 all of them, 5 runs of each test
//	go run ./projects -only gue,pq    those whose module contains one of these texts
//
// The versions are pinned. The go command fetches them, and they are copied to the folder of -out, which also gets the
// report of each search. No source of theirs is part of this repository.
package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
)

// project is a module with the arguments of windtunnel test that its own CI setup suggests.
type project struct {
	module string
	args   []string
}

var projects = []project{
	{"github.com/bsm/redislock@v0.10.0", []string{".", "--with=redis"}},
	{"github.com/hibiken/asynq@v0.26.0", []string{".", "./internal/rdb", "--with=redis"}},
	{"github.com/lib/pq@v1.12.3", []string{
		".", "./hstore", "--with=postgres://pqgo@localhost/pqgo",
		// The rest of the file turns on TLS, with certificates in its container.
		"--setup=grep -hv '^alter system set ssl' testdata/postgres/docker-entrypoint-initdb.d/*.sql | psql",
	}},
	{"github.com/vgarvardt/gue/v5@v5.8.0", []string{
		".", "--with=postgres://test@localhost/test",
		"--env=TEST_POSTGRES=postgres://test:test@localhost:5432/test?sslmode=disable",
	}},
}

// settings are the flags.
type settings struct {
	only, out, windtunnel string
	runs                  int
	more                  []string // arguments of windtunnel test
}

func main() {
	var s settings
	flag.StringVar(&s.only, "only", "", "modules whose name contains one of these texts, with commas")
	flag.StringVar(&s.out, "out", filepath.Join(os.TempDir(), "windtunnel-projects"), "folder of copies and reports")
	flag.StringVar(&s.windtunnel, "windtunnel", "", "absolute path of the command; by default it is built")
	flag.IntVar(&s.runs, "runs", 5, "runs of each test")
	flag.Parse()
	s.more = flag.Args()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := s.run(ctx)
	stop()
	if err != nil {
		fmt.Fprintf(os.Stderr, "projects: %v\n", err)
		os.Exit(1)
	}
}

func (s settings) run(ctx context.Context) (err error) {
	selected := slices.DeleteFunc(slices.Clone(projects), func(p project) bool {
		names := func(part string) bool { return strings.Contains(p.module, part) }
		return !slices.ContainsFunc(strings.Split(s.only, ","), names)
	})
	if len(selected) == 0 {
		return fmt.Errorf("no module matches %q", s.only)
	}
	if s.out, err = filepath.Abs(s.out); err != nil {
		return err
	}
	if err := os.MkdirAll(s.out, 0o755); err != nil {
		return err
	}
	if s.windtunnel == "" { // this module does not require what the command imports
		s.windtunnel = filepath.Join(s.out, "windtunnel")
		if _, err := goCommand(ctx, "..", "build", "-o", s.windtunnel, "./cmd/windtunnel"); err != nil {
			return err
		}
	}
	for _, p := range selected {
		fmt.Println(p.module)
		if err := s.search(ctx, p); err != nil {
			return fmt.Errorf("%s: %w", p.module, err)
		}
	}
	return nil
}

func goCommand(ctx context.Context, folder string, args ...string) ([]byte, error) {
	command := exec.CommandContext(ctx, "go", args...)
	command.Dir, command.Stderr = folder, os.Stderr
	printed, err := command.Output()
	if err != nil {
		return nil, fmt.Errorf("go %s: %w: %s", strings.Join(args, " "), err, printed)
	}
	return printed, nil
}

// copyModule returns a new copy of a module, without the failure files of an earlier search.
func (s settings) copyModule(ctx context.Context, module string) (folder string, err error) {
	printed, err := goCommand(ctx, s.out, "mod", "download", "-json", module)
	if err != nil {
		return "", err
	}
	var downloaded struct{ Dir string }
	if err := json.Unmarshal(printed, &downloaded); err != nil {
		return "", err
	}
	folder = filepath.Join(s.out, strings.ReplaceAll(module, "/", "_"))
	return folder, errors.Join(os.RemoveAll(folder), os.CopyFS(folder, os.DirFS(downloaded.Dir)))
}

func (s settings) search(ctx context.Context, p project) error {
	folder, err := s.copyModule(ctx, p.module)
	if err != nil {
		return err
	}
	report, err := os.Create(folder + ".txt")
	if err != nil {
		return err
	}
	defer report.Close()
	fixed := []string{"test", "--json", "--seed=1", "--for=4h", "--shrink=5s", fmt.Sprint("--seeds=", s.runs)}
	command := exec.CommandContext(ctx, s.windtunnel, slices.Concat(fixed, p.args, s.more)...)
	command.Dir, command.Stderr, command.Env = folder, report, append(os.Environ(), "GOWORK=off")
	lines, err := command.Output()
	const foundFailures = 1
	if err != nil && command.ProcessState.ExitCode() != foundFailures {
		return fmt.Errorf("windtunnel test: %w; see %s", err, report.Name())
	}
	return summarize(lines)
}

// summarize prints the tests that were not searched or have failed, and the totals.
func summarize(lines []byte) error {
	for text := range bytes.Lines(lines) {
		var line struct {
			Type, Test, Reason, Key, Kind, Message string
			Tests, Searched, Runs, Failures        int
			Skipped                                json.RawMessage // a number, or true for one test
		}
		if err := json.Unmarshal(text, &line); err != nil {
			return fmt.Errorf("windtunnel test has printed %q: %w", text, err)
		}
		reason, _, _ := strings.Cut(line.Reason, "\n")
		switch {
		case line.Type == "failure":
			fmt.Printf("  FAIL %s: %s: %s\n", line.Test, line.Kind, line.Key)
		case line.Type == "problem":
			return errors.New(line.Message)
		case line.Type == "end":
			fmt.Printf("  %d tests: %d searched in %d runs, %s skipped, %d failures\n", line.Tests, line.Searched,
				line.Runs, cmp.Or(string(line.Skipped), "0"), line.Failures)
		case reason != "":
			fmt.Printf("  not searched: %s: %.160s\n", line.Test, reason)
		}
	}
	return nil
}
