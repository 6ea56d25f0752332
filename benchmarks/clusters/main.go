// Command clusters runs stores and servers that others have written under `windtunnel test`, and prints the tables of
// docs/start/bugs-found.md. Run it in its folder:
//
//	go run . stores              eleven embedded stores, by cluster.Store
//	go run . -only bbolt stores  those whose name contains one of these texts
//	go run . servers             four servers, each with a cluster test
//
// go.mod pins their versions. Each has two tests: one with the setting that promises the most, and one without. The
// failure files and disks of the latest search of a test stay in testdata/failures of its package. Confirming a panic
// needs strace.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
)

// settings are the flags, and where the programs are that this one builds.
type settings struct {
	only        string
	seeds, runs int
	folder      string
}

func main() {
	var s settings
	flag.StringVar(&s.only, "only", "", "those whose name contains one of these texts, with commas")
	flag.IntVar(&s.seeds, "seeds", 0, fmt.Sprintf("runs of each test; 0: %d for stores, %d for servers",
		storeSeeds, serverSeeds))
	flag.IntVar(&s.runs, "runs", 10, "how often one seed of each server is run")
	flag.Parse()
	if err := run(s, flag.Args()); err != nil {
		fmt.Fprintf(os.Stderr, "clusters: %v\n", err)
		os.Exit(1)
	}
}

func run(s settings, args []string) error {
	all, known := map[string][]subject{"stores": stores, "servers": servers}[strings.Join(args, " ")]
	if !known {
		return errors.New("the argument must be stores or servers")
	}
	if s.seeds < 0 || s.runs < 1 {
		return fmt.Errorf("-seeds is %d and -runs is %d, must be positive", s.seeds, s.runs)
	}
	chosen, err := choose(all, s.only)
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if s.folder, err = os.MkdirTemp("", "windtunnel-clusters"); err != nil {
		return err
	}
	defer os.RemoveAll(s.folder)
	if _, err := goCommand(ctx, root, "build", "-o", s.windtunnel(), "./cmd/windtunnel"); err != nil {
		return err
	}
	var rows []row
	for _, subject := range chosen {
		r, err := s.measure(ctx, args[0], subject)
		if err != nil {
			return fmt.Errorf("%s: %w", subject.name, err)
		}
		rows = append(rows, r)
	}
	fmt.Print("\n" + table(args[0], rows))
	return judge(rows)
}

// root is the folder of windtunnel's module.
const root = "../.."

func (s settings) windtunnel() string { return filepath.Join(s.folder, "windtunnel") }

// goCommand runs the go command in a folder, and returns what it has printed.
func goCommand(ctx context.Context, folder string, args ...string) (string, error) {
	command := exec.CommandContext(ctx, "go", args...)
	command.Dir = folder
	out, err := command.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("go %s: %w\n%s", strings.Join(args, " "), err, out)
	}
	return strings.TrimSpace(string(out)), err
}
