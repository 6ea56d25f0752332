package searchcmd

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/outfile"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/story"
	"github.com/windtunnel/windtunnel/sim/story/timeline"
)

// pictures are the flags for files that show a run.
type pictures struct {
	Trace  string   `help:"Write a space-time diagram of the failure, as one HTML page." placeholder:"FILE.html"`
	Export []string `help:"Export as chrome, shiviz, jsonl or porcupine." placeholder:"FORMAT=FILE" sep:"none"`
}

func (p pictures) wanted() bool { return p.Trace != "" || len(p.Export) > 0 }

// pendingFile is a picture that is written when the replay has ended. A replay that does not fail leaves an earlier
// page as it is.
type pendingFile struct {
	path   string
	format string // of an export; empty is the page
}

// begin returns the pictures to write. A path that cannot be written is reported before the replay.
func (p pictures) begin() (pendingFiles, error) {
	var wanted pendingFiles
	if p.Trace != "" {
		wanted = append(wanted, pendingFile{path: p.Trace})
	}
	for _, flag := range p.Export {
		format, path, _ := strings.Cut(flag, "=")
		if err := timeline.CheckFormat(format); err != nil {
			return nil, err
		}
		if path == "" {
			return nil, fmt.Errorf("--export %s: must be FORMAT=FILE, such as chrome=run.json", flag)
		}
		wanted = append(wanted, pendingFile{path: path, format: format})
	}
	for _, f := range wanted {
		if err := outfile.Check(f.path); err != nil {
			return nil, fmt.Errorf("picture: %w", err)
		}
	}
	return wanted, nil
}

type pendingFiles []pendingFile

// finish writes all pictures. A run without a failure has no page, but can be exported.
func (all pendingFiles) finish(report story.Story, file explore.File) error {
	var problems []error
	for _, f := range all {
		if f.format == "" && report.Outcome.Failure == nil {
			continue
		}
		if err := f.write(report, file); err != nil {
			problems = append(problems, fmt.Errorf("picture: %w", err))
		}
	}
	return errors.Join(problems...)
}

func (f pendingFile) write(report story.Story, file explore.File) error {
	var content bytes.Buffer
	var err error
	if f.format == "" {
		err = timeline.WritePage(&content, report, file)
	} else {
		err = timeline.Export(&content, f.format, report.Outcome)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", f.path, err)
	}
	return outfile.Write(f.path, content.Bytes())
}

// drawBeside writes the page of a failure next to its file and prints its path.
func drawBeside(c *console.Console, path string, report story.Story, file explore.File) {
	pending, err := pictures{Trace: strings.TrimSuffix(path, ".json") + ".html"}.begin()
	if err == nil {
		err = pending.finish(report, file)
	}
	if err != nil {
		c.Problem(err)
		return
	}
	fmt.Fprintf(c.Err, "see: %s\n", pending[0].path)
}
