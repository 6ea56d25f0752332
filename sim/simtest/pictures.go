package simtest

import (
	"fmt"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/findings"
)

// pictures returns what the flags -sim.trace and -sim.export ask for.
func pictures() ([]findings.Picture, error) {
	if *simFlags.export == "" {
		return findings.Pictures(*simFlags.trace, "")
	}
	return findings.Pictures(*simFlags.trace, "-sim.export", *simFlags.export)
}

// draw draws a failure as requested by the flags. It returns lines with the paths, or with the errors, which
// must not hide the failure.
func draw(f findings.Failure) string {
	wanted, err := pictures()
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
