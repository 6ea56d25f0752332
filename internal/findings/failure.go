package findings

import (
	"context"
	"fmt"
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

// AsFound returns a failure of the campaign with a base seed, without shrinking it.
func AsFound(base uint64, found explore.Found) Failure {
	return Failure{File: found.File, Story: story.Of(base, found, "")}
}

// maxShrunk is how many failures of one cause are shrunk to find the smallest.
const maxShrunk = 3

// Shrink shrinks failures of one cause, each for at most shrinking.For, and returns the one with the fewest choices. If
// that time is 0, or ctx has ended, they stay as they were found. ok is false if none of them repeats.
func Shrink(
	ctx context.Context, shrinking explore.Shrinking, body explore.Body, base uint64, same ...explore.Found,
) (smallest Failure, ok bool) {
	tried := 0
	for _, found := range same {
		if found.Diverged != nil || tried == maxShrunk {
			continue
		}
		tried++
		f := AsFound(base, found)
		switch {
		case shrinking.For == 0:
		case ctx.Err() != nil:
			f.Story.Remark = fmt.Sprintf("not shrunk: %v", context.Cause(ctx))
		default:
			f.File, f.Story = story.Reduce(ctx, shrinking, body, base, found)
		}
		if tried == 1 || len(f.File.Choices) < len(smallest.File.Choices) {
			smallest = f
		}
	}
	return smallest, tried > 0
}

// Write replaces the file at Path or, if that is empty, writes a new one to a folder. The story then has the command
// that replay returns for the path.
func (f *Failure) Write(folder string, replay func(path string) string) error {
	var err error
	if f.Path == "" {
		f.Path, err = f.File.Write(folder)
	} else {
		err = f.replace()
	}
	if err == nil {
		f.Story.Replay = replay(f.Path)
	}
	return err
}

func (f *Failure) replace() error {
	text, err := f.File.Encode()
	if err != nil {
		return err
	}
	if err := outfile.Write(f.Path, text); err != nil {
		return fmt.Errorf("failure file: %w", err)
	}
	return nil
}

// Beside returns the path of a file that belongs to a failure file: with another ending, such as ".html".
func Beside(path, ending string) string { return strings.TrimSuffix(path, ".json") + ending }
