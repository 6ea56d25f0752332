package nodedisk

import (
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// generateFolder returns a tree whose few names are files, links, folders or absent. Some files have two names.
func generateFolder(r *rand.Rand, depth int) *inode {
	folder := newInode(typeFolder|[]uint64{0o755, 0o700, 0o2775}[r.IntN(3)], 1+r.Int64N(2))
	file := newInode(typeFile|0o644, 1+r.Int64N(2))
	file.onDisk.write(0, []byte(strings.Repeat("x", r.IntN(3)))) // the content that survives a power cut
	link := newInode(typeLink|0o777, 1)
	link.target = "a"
	for _, name := range []string{"a", "b", "c"} {
		switch kind := r.IntN(6); {
		case kind == 0:
			folder.stored[name] = file
		case kind == 1:
			folder.stored[name] = link
		case kind > 2 && depth > 0:
			folder.stored[name] = generateFolder(r, depth-1)
		}
	}
	folder.names = folder.stored // the visible entries are the entries that have reached the disk
	return folder
}

// listFolder returns a line for each name below a folder, and requires that the writer knows its inode.
func listFolder(t *testing.T, w writer, root string) (lines []string) {
	require.NoError(t, filepath.Walk(root, func(path string, info fs.FileInfo, err error) error {
		require.NoError(t, err)
		_, number, mode := identify(info)
		require.Equal(t, mode, w.inodes[number].mode, path)
		data, _ := os.ReadFile(path) // empty for a folder
		lines = append(lines, fmt.Sprintf("%s %o %v %q", path[len(root):], mode, info.ModTime(), data))
		return nil
	}))
	return lines
}

func TestReplacedFolderEqualsANewOne(t *testing.T) {
	for seed := range uint64(100) {
		r := rand.New(rand.NewPCG(seed, 0))
		before, after := generateFolder(r, 2), generateFolder(r, 2)
		replaced, fresh := filepath.Join(t.TempDir(), "disk"), filepath.Join(t.TempDir(), "disk")
		require.NoError(t, newWriter("", "").write(before, replaced))
		replacing, writing := newWriter("", ""), newWriter("", "")
		replacing.top = filepath.Dir(replaced) // replace removes nothing through a link or mount below top
		require.NoError(t, replacing.replace(before, after, replaced))
		require.NoError(t, writing.write(after, fresh))
		require.Equal(t, listFolder(t, writing, fresh), listFolder(t, replacing, replaced), "seed %d", seed)
	}
}
