package findings

import (
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/outfile"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/story"
)

// Failure is a failing run with its file and its report.
type Failure struct {
	File  explore.File
	Story story.Story
	Path  string // of the file; empty until it is written
}

// Write replaces the file at Path or, if that is empty, writes a new one to a folder. The story then has the command
// that replay returns for the path.
func (f *Failure) Write(folder string, replay func(path string) string) error {
	text, err := f.File.Encode()
	if f.Path == "" {
		f.Path, err = f.File.Write(folder)
	} else if err == nil {
		err = outfile.Write(f.Path, text)
	}
	if err == nil {
		f.Story.Replay = replay(f.Path)
	}
	return err
}

// Beside returns the path of a file that belongs to a failure file: with another ending, such as ".html".
func Beside(path, ending string) string { return strings.TrimSuffix(path, ".json") + ending }
