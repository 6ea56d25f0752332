package timeline

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// Formats returns the formats that Export can write.
func Formats() []string { return []string{"chrome", "jsonl", "porcupine", "shiviz"} }

// CheckFormat returns an error that lists the known formats if name is not one of them.
func CheckFormat(name string) error {
	if slices.Contains(Formats(), name) {
		return nil
	}
	return fmt.Errorf("export: no format %q; there are: %s", name, strings.Join(Formats(), ", "))
}

// Export writes the trace of a run for another tool:
//
//	chrome     for ui.perfetto.dev and chrome://tracing: nodes are processes, tasks threads, messages flows
//	shiviz     for bestchai.bitbucket.io/shiviz, as a file or as text: nodes are hosts
//	jsonl      the events unchanged, one per line; trace.Read reads them
//	porcupine  not the trace but a history, as porcupine's HTML page: the first history that is not linearizable,
//	           otherwise the longest; ErrNoHistory if the run has checked no history
//
// Choices are not events: only chrome shows them. For its page, porcupine checks linearizability again, for at
// most ten seconds.
func Export(w io.Writer, format string, run explore.Outcome) error {
	if err := CheckFormat(format); err != nil {
		return err
	}
	var err error
	switch format {
	case "chrome":
		err = writeChrome(w, newScene(newRows(run.Trace, run.Choices), ""))
	case "porcupine":
		err = writePorcupine(w, run.Judged) // the histories that were checked for linearizability
	case "shiviz":
		err = writeShiViz(w, newScene(newRows(run.Trace, nil), ""))
	default:
		err = trace.Write(w, run.Trace)
	}
	if err != nil {
		return fmt.Errorf("export: %s: %w", format, err)
	}
	return nil
}
