package planner

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/windtunnel/windtunnel/internal/base/outfile"
)

// Places is the part of a corpus that counts holds. A hold is a goroutine that stands still while a fault begins. The
// keys are names of tests, and each Held counts a test's holds by their place in the source and by the kind of fault.
// Places has a file of its own, so that versions of windtunnel without holds can share the corpus folder.
type Places map[string]Held

const (
	placesName   = "places.json"
	placesFormat = 1
	maxHoldCount = 1 << 24 // for one place and one kind of fault
)

// placesFile is Places as it is stored.
type placesFile struct {
	Format int    `json:"format"`
	Tests  Places `json:"tests"`
}

// ReadPlaces returns the places of the corpus in a folder. They are empty if the folder has none.
func ReadPlaces(folder string) (Places, error) {
	path := filepath.Join(folder, placesName)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return Places{}, nil
	} else if err != nil {
		return nil, fmt.Errorf("read the corpus: %w", err)
	}
	file := placesFile{Tests: Places{}}
	if err := file.parse(text); err != nil {
		return nil, fmt.Errorf("%s: %w; remove it to start without its counts", path, err)
	}
	all := Places{}
	all.merge(file.Tests)
	return all, nil
}

func (f *placesFile) parse(text []byte) error {
	if err := checkFormat(text, placesFormat); err != nil {
		return err
	}
	if err := json.Unmarshal(text, f); err != nil {
		return err
	}
	for _, test := range slices.Sorted(maps.Keys(f.Tests)) {
		for _, place := range slices.Sorted(maps.Keys(f.Tests[test])) {
			for _, times := range slices.Sorted(maps.Values(f.Tests[test][place])) {
				if times < 0 || times > maxHoldCount {
					return fmt.Errorf("%s of %s has %d holds, must be 0 to %d", place, test, times, maxHoldCount)
				}
			}
		}
	}
	return nil
}

func (p Places) merge(other Places) {
	for test, held := range other {
		if p[test] == nil {
			p[test] = Held{}
		}
		p[test].merge(held)
	}
}

// WriteFolder replaces the places in a folder, unless there are none.
func (p Places) WriteFolder(folder string) error {
	if len(p) == 0 {
		return nil
	}
	text, err := json.Marshal(placesFile{placesFormat, p})
	if err != nil {
		return err
	}
	return outfile.Write(filepath.Join(folder, placesName), append(text, '\n'))
}

// mergePlaces adds the places of several folders to the places in out. If it cannot read out, it leaves out unchanged.
func mergePlaces(out string, folders []string) (failed error) {
	merged := Places{}
	for _, folder := range folders {
		places, err := ReadPlaces(folder)
		merged.merge(places)
		failed = errors.Join(failed, err)
	}
	earlier, err := ReadPlaces(out)
	if err != nil {
		return errors.Join(failed, err)
	}
	merged.merge(earlier)
	return errors.Join(failed, merged.WriteFolder(out))
}
