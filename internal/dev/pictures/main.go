// Command pictures regenerates the pictures of the manual in docs/pictures. Run it in the root of a clone:
//
//	go run ./internal/dev/pictures            all pictures
//	go run ./internal/dev/pictures race.png   only those named
//
// The SVG files are drawn by the functions of diagrams.go. The PNG files are screenshots and need Chromium: race.png is
// the HTML report of `windtunnel demo`, report.png shows the sample result in the tests of the load test's report, and
// triage*.png show the seven nightly searches in the tests of package shards. Every picture has an opaque background,
// so that it is legible on light and dark pages.
//
//simvet:outside a command on a real machine
package main

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

const folder = "docs/pictures"

func main() {
	if err := run(context.Background(), os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "pictures:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, names []string) error {
	makers := map[string]func(context.Context) ([]byte, error){
		"race.png": racePicture, "report.png": reportPicture, "triage.png": triagePicture,
		"triage-nights.png": nightsPicture,
	}
	for name, svg := range diagrams() {
		makers[name] = func(context.Context) ([]byte, error) { return svg, nil }
	}
	all := slices.Sorted(maps.Keys(makers))
	if len(names) == 0 {
		names = all
	}
	for _, name := range names {
		if makers[name] == nil {
			return fmt.Errorf("no picture %q; there are %v", name, all)
		}
		content, err := makers[name](ctx)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		path := filepath.Join(folder, name)
		if err := os.WriteFile(path, content, 0o644); err != nil {
			return err
		}
		fmt.Printf("%s: %d bytes\n", path, len(content))
	}
	return nil
}
