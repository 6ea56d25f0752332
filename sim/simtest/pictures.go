package simtest

import (
	"fmt"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/findings"
)

// requestedPictures returns the files that the flags -sim.trace and -sim.export ask for. A picture is a file that shows
// a run, as an HTML page or in an export format.
func requestedPictures() ([]findings.Picture, error) {
	if *simFlags.export == "" {
		return findings.Pictures(*simFlags.trace, "")
	}
	return findings.Pictures(*simFlags.trace, "-sim.export", *simFlags.export)
}

// drawPictures writes the pictures of a failure that the flags ask for, and returns a line with the path of each. An
// error becomes a line too, so that it does not hide the failure.
func drawPictures(f findings.Failure) string {
	wanted, err := requestedPictures()
	if err != nil {
		return fmt.Sprintf("no picture: %v\n", err)
	}
	var lines strings.Builder
	for _, picture := range wanted {
		picture.Path, err = fromRoot(picture.Path)
		if err == nil {
			err = picture.Write(f)
		}
		if err != nil {
			fmt.Fprintf(&lines, "no picture: %v\n", err)
			continue
		}
		fmt.Fprintf(&lines, "see: %s\n", relativeToRoot(picture.Path))
	}
	return lines.String()
}
