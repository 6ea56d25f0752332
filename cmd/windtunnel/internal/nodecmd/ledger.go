package nodecmd

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"text/tabwriter"
	"time"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/remote"
	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/loadtest/storage"
	"github.com/windtunnel/windtunnel/internal/loadtest/storage/etcd"
)

// LedgerCommand is `windtunnel ledger`, which inspects and maintains the jobs that a gate has stored.
type LedgerCommand struct {
	Words []string `arg:"" name:"action" help:"inspect, verify, compact or drop-unfinished DIR; backup DIR FILE."`
}

// Help returns what --help prints besides the flags.
func (LedgerCommand) Help() string {
	return `DIR is the directory that a gate has as --data. The gate must be stopped.

    windtunnel ledger inspect DIR       list the jobs
    windtunnel ledger verify DIR        check the whole file, and that a gate can read every job
    windtunnel ledger compact DIR       free the space of forgotten jobs
    windtunnel ledger backup DIR FILE   write a copy; to use it, name it ledger.db in a directory of its own
    windtunnel ledger drop-unfinished DIR
                                        after a restore: remove the jobs that had not ended, and list them

drop-unfinished also takes the --ledger of several gates instead of DIR. See docs/operating/outages.md.

Exit codes: 0 everything can be read, 2 there is no such file, 3 it is in use, or something cannot be read or written.`
}

// Run executes the command.
func (l *LedgerCommand) Run(c *remote.Process) error {
	actions := map[string]struct {
		arguments int
		run       func(c *remote.Process, arguments []string) error
	}{
		"inspect": {1, inspectLedger}, "verify": {1, verifyLedger},
		"compact": {1, compactLedger}, "backup": {2, backupLedger}, "drop-unfinished": {1, dropUnfinished},
	}
	words := l.Words
	action, known := actions[words[0]]
	if !known || len(words) != 1+action.arguments {
		return exitcode.With(exitcode.Usage,
			errors.New("ledger: want inspect DIR, verify DIR, compact DIR, drop-unfinished DIR, or backup DIR FILE"))
	}
	if err := checkLedger(words[0], words[1]); err != nil {
		return exitcode.With(exitcode.Usage, err)
	}
	err := action.run(c, words[1:])
	if errors.Is(err, storage.ErrInUse) {
		err = fmt.Errorf("%w: stop the gate, or ask it with windtunnel list", err)
	}
	if err != nil {
		return exitcode.With(exitcode.NotStarted, err)
	}
	return nil
}

// checkLedger returns an error unless place, a directory or an etcd address, names a ledger that the action supports.
func checkLedger(action, place string) error {
	if isEtcd(place) {
		if action != "drop-unfinished" {
			return fmt.Errorf("ledger %s is for the --data of a gate: for etcd, use etcdctl "+
				"(docs/operating/outages.md)", action)
		}
		_, err := etcd.Parse(place)
		return err
	}
	if info, err := os.Stat(place); err == nil && !info.IsDir() {
		return fmt.Errorf("%s is a file: put a copy into a directory of its own, as %s, and name that", place,
			storage.FileName)
	}
	if _, err := os.Stat(filepath.Join(place, storage.FileName)); errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s has no %s: is it the --data of a gate?", place, storage.FileName)
	}
	return nil
}

// readLedger opens the ledger of a stopped gate, calls read, and closes it.
func readLedger(dir string, read func(*storage.File) error) error {
	file, err := storage.OpenStopped(dir)
	if err != nil {
		return err
	}
	return errors.Join(read(file), file.Close())
}

func inspectLedger(c *remote.Process, arguments []string) error {
	return readLedger(arguments[0], func(file *storage.File) error {
		jobs, err := gate.Inspect(file)
		printStoredJobs(c, jobs)
		return err
	})
}

func printStoredJobs(c *remote.Process, jobs []gate.StoredJob) {
	table := tabwriter.NewWriter(c.Writer(), 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(table, "job\tstate\tstored at (UTC)\tsent\tbytes\tname")
	for i := range jobs {
		j := &jobs[i]
		_, _ = fmt.Fprintf(table, "%s\t%v\t%s\t%d\t%d\t%s\n", j.ID, j.State, j.Stored.Format(time.DateTime),
			j.Totals.Sent(), j.Bytes, console.OneLine(j.Name))
	}
	_ = table.Flush()
}

func verifyLedger(c *remote.Process, arguments []string) error {
	return readLedger(arguments[0], func(file *storage.File) error {
		jobs, err := gate.Inspect(file) // readLedger has already checked the file's structure
		if err != nil {
			return err
		}
		size, err := file.Size()
		c.Printf("%d jobs in %d bytes: everything can be read\n", len(jobs), size)
		return err
	})
}

func backupLedger(c *remote.Process, arguments []string) error {
	return readLedger(arguments[0], func(file *storage.File) error {
		if err := file.Backup(arguments[1]); err != nil {
			return err
		}
		c.Printf("copied to %s; only you may read it, as it holds what jobs hold, such as passwords\n", arguments[1])
		return nil
	})
}

func compactLedger(c *remote.Process, arguments []string) error {
	path := filepath.Join(arguments[0], storage.FileName)
	before, err := os.Stat(path)
	if err == nil {
		err = storage.Compact(arguments[0])
	}
	if err != nil {
		return err
	}
	after, err := os.Stat(path)
	if err != nil {
		return err
	}
	c.Printf("%s has %d bytes, and had %d\n", path, after.Size(), before.Size())
	return nil
}
