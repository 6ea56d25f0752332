package shards

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"

	"golang.org/x/tools/cover"

	"github.com/windtunnel/windtunnel/internal/outfile"
)

// profileFile is the coverage profile in a folder, in the format of `go tool cover`.
const profileFile = "cover.out"

// block is a block of a profile, without its count.
type block struct {
	file string
	cover.ProfileBlock
}

// mergeProfiles writes the sum of the shards' coverage profiles. A shard without one adds nothing.
func mergeProfiles(out string, folders []string) error {
	var failed error
	counts, mode := map[block]int{}, ""
	for _, folder := range folders {
		path := filepath.Join(folder, profileFile)
		if !IsFolder(folder) {
			continue
		}
		profiles, err := cover.ParseProfiles(path)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			failed = errors.Join(failed, fmt.Errorf("coverage profile %s: %w", path, err))
		}
		for _, p := range profiles {
			if mode != "set" { // a sum with such a profile cannot be counts
				mode = p.Mode
			}
			for _, b := range p.Blocks {
				count := b.Count
				b.Count = 0
				counts[block{p.FileName, b}] += count
			}
		}
	}
	if len(counts) == 0 {
		return failed
	}
	text := bytes.NewBufferString("mode: " + mode + "\n")
	for _, b := range slices.SortedFunc(maps.Keys(counts), compareBlocks) {
		count := counts[b]
		if mode == "set" {
			count = min(count, 1)
		}
		fmt.Fprintf(text, "%s:%d.%d,%d.%d %d %d\n",
			b.file, b.StartLine, b.StartCol, b.EndLine, b.EndCol, b.NumStmt, count)
	}
	return errors.Join(failed, outfile.Write(filepath.Join(out, summedProfileFile), text.Bytes()))
}

// summedProfileFile differs from profileFile: a shard that starts in a copy of the merged folder must not pass on the
// sum as its own profile.
const summedProfileFile = "cover-merged.out"

func compareBlocks(a, b block) int {
	return cmp.Or(cmp.Compare(a.file, b.file), a.StartLine-b.StartLine, a.StartCol-b.StartCol,
		a.EndLine-b.EndLine, a.EndCol-b.EndCol, a.NumStmt-b.NumStmt)
}
