package simtest

import (
	"fmt"
	"strings"

	"github.com/windtunnel/windtunnel/internal/findings"
)

// pictures returns what the flags -sim.trace and -sim.export ask for.
func pictures() ([]findings.Picture, error) {
	var wanted []findings.Picture
	if *simFlags.trace != "" {
		wanted = append(wanted, findings.Picture{Path: *simFlags.trace})
	}
	if *simFlags.export == "" {
		return wanted, nil
	}
	export, err := findings.ParseExport("-sim.export", *simFlags.export)
	return append(wanted, export), err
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
		if root, err := moduleRoot(); err == nil {
			picture.Path = relativeToRoot(root, picture.Path)
		}
		fmt.Fprintf(&lines, "see: %s\n", picture.Path)
	}
	return lines.String()
}
