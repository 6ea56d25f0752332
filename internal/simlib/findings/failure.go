package findings

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/outfile"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
	"github.com/windtunnel/windtunnel/internal/simlib/story"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// Failure is a failing run with its file and its report.
type Failure struct {
	File  explore.File
	Story story.Story
	Path  string // the path of the file; empty until it is written
}

// Write replaces the file at Path or, if that is empty, writes a new file to a folder. The failure's report (Story)
// then shows the command that replay returns for the path.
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

// Beside returns the path of a failure file with its extension replaced by ending, such as ".html".
func Beside(path, ending string) string { return strings.TrimSuffix(path, ".json") + ending }

// PathIn returns the usual path of a failure file in a folder.
func PathIn(folder string, file explore.File) string {
	return filepath.Join(folder, settings.FileName(file.Scenario, file.TraceHash))
}

// WriteNew writes a failure file to a path, and returns the path that it has used. If a different file is there
// already, the name gets a number: two failures can have the same trace, and a new failure must not inherit the name of
// an accepted failure.
func WriteNew(path string, file explore.File) (string, error) {
	text, err := file.Encode()
	if err := cmp.Or(err, os.MkdirAll(filepath.Dir(path), 0o755)); err != nil {
		return "", err
	}
	for n, tried := 2, path; ; n++ {
		if _, err := os.Lstat(tried); err != nil {
			return tried, outfile.Write(tried, text)
		}
		if old, err := explore.ReadFile(tried); err == nil && reflect.DeepEqual(old, file) {
			return tried, nil
		}
		tried = Beside(path, fmt.Sprintf("-%d.json", n))
	}
}

// ignoredPages is the content of a .gitignore. It matches the HTML pages and logs beside failure files, whose names end
// with a hash.
const ignoredPages = `# windtunnel writes these beside its failure files. Commit the .json files and accepted.yaml.
*-[0-9a-f][0-9a-f][0-9a-f][0-9a-f]*.html
*-[0-9a-f][0-9a-f][0-9a-f][0-9a-f]*.log
`

// GitignorePages gives a folder of failure files a .gitignore for their pages, unless the folder has a .gitignore
// already.
func GitignorePages(folder string) error {
	file, err := os.OpenFile(filepath.Join(folder, ".gitignore"), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if errors.Is(err, fs.ErrExist) {
		return nil
	} else if err != nil {
		return err
	}
	_, err = file.WriteString(ignoredPages)
	return errors.Join(err, file.Close())
}
