package nodedisk

import (
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// program simulates a program's system calls on a disk, by producing their records.
type program struct {
	state     *state
	operation uint64 // the number of the latest operation
	inodes    uint64 // the highest inode number so far
}

func newProgram(strict bool) *program {
	root := newInode(typeFolder|0o755, 0)
	return &program{newState(root, map[uint64]*inode{1: root}, strict), 0, 1}
}

func (p *program) do(r record) {
	p.operation++
	if r.Number == 0 {
		r.Number = p.operation
	}
	p.state.apply(r)
}

// number returns the inode of a path, or 0.
func (p *program) number(name string) uint64 {
	at := p.state.root
	for _, part := range strings.FieldsFunc(name, func(r rune) bool { return r == '/' }) {
		at = at.names[part]
		if at == nil {
			return 0
		}
	}
	for number, i := range p.state.inodes {
		if i == at {
			return number
		}
	}
	return 0
}

func (p *program) folder(name string) uint64 { return p.number(path.Dir("/" + name)) }

func (p *program) create(name string, mode uint64) {
	if p.number(name) == 0 {
		p.inodes++
	}
	head := shm.Record{Kind: shm.Opened, File: p.inodes, Folder: p.folder(name), Mode: mode}
	p.do(record{Record: head, name: path.Base(name)})
}

func (p *program) write(name string, offset int, data string) {
	if p.number(name) == 0 {
		p.create(name, typeFile)
	}
	head := shm.Record{Kind: shm.Written, File: p.number(name), Offset: uint64(offset)}
	p.do(record{Record: head, data: []byte(data)})
}

func (p *program) truncate(name string, size int) {
	p.do(record{Record: shm.Record{Kind: shm.Resized, File: p.number(name), Length: uint64(size)}})
}

func (p *program) sync(name string) { p.syncRange(name, 0, 1<<62, shm.SyncAll) }

func (p *program) syncRange(name string, offset, length, mode uint64) {
	p.do(record{Record: shm.Record{
		Kind: shm.Synced, File: p.number(name), Offset: offset, Length: length, Mode: mode, Number: p.operation + 1,
	}})
}

func (p *program) rename(from, to string) {
	p.do(record{
		Record: shm.Record{Kind: shm.Renamed, Folder: p.folder(from), Target: p.folder(to)},
		name:   path.Base(from), newName: path.Base(to),
	})
}

func (p *program) remove(name string) {
	p.do(record{Record: shm.Record{Kind: shm.Removed, Folder: p.folder(name)}, name: path.Base(name)})
}

func (p *program) link(from, to string) {
	p.do(record{Record: shm.Record{Kind: shm.Linked, File: p.number(from), Folder: p.folder(to)}, name: path.Base(to)})
}

// text formats a content. A long run of equal bytes becomes one letter and "…".
func text(c content) string {
	b := make([]byte, c.size)
	for number, p := range c.pages {
		copy(b[number*pageSize:], p[:])
	}
	s := string(b)
	for _, letter := range "ab\x00" {
		s = strings.ReplaceAll(s, strings.Repeat(string(letter), pageSize), string(letter)+"…")
	}
	return strings.ReplaceAll(s, "\x00", "0")
}

// files returns the content of all files, by path. Folders end in a slash.
func files(root *inode, contentOf func(*inode) content, names func(*inode) map[string]*inode) map[string]string {
	found := map[string]string{}
	var visit func(folder *inode, at string)
	visit = func(folder *inode, at string) {
		for name, i := range names(folder) {
			if i.isFolder() {
				found[path.Join(at, name)+"/"] = ""
				visit(i, path.Join(at, name))
				continue
			}
			found[path.Join(at, name)] = text(contentOf(i))
		}
	}
	visit(root, "")
	return found
}

// sees returns the files as the running program sees them, including changes that are not synced.
func (p *program) sees() map[string]string {
	names := func(i *inode) map[string]*inode { return i.names }
	return files(p.state.root, func(i *inode) content { return i.current }, names)
}

// crash returns the files that a power cut would leave. chooser decides which changes are lost.
func (p *program) crash(chooser choice.Chooser) map[string]string {
	left, _ := p.state.crash(&lossChooser{chooser, "a", map[string]*choice.Stream{}}, pageSize)
	return files(left, func(i *inode) content { return i.onDisk }, func(i *inode) map[string]*inode { return i.stored })
}

// describe returns files in one line: "a=1 b=".
func describe(found map[string]string) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(found)) {
		parts = append(parts, name+"="+found[name])
	}
	return strings.Join(parts, " ")
}

// missingSync is a test case: a program that may lack a sync, and the states that a power cut may leave.
type missingSync struct {
	name string
	use  func(p *program)
	// The possible states, as describe formats them: with the guarantees of ext4, and in strict mode (see
	// Options.Strict). A nil strict means the same as ext4.
	ext4, strict []string
}

func missingSyncsOfContent() []missingSync {
	page := strings.Repeat("a", pageSize)
	return []missingSync{
		{
			"a synced file", func(p *program) { p.write("a", 0, "1"); p.sync("a") },
			[]string{"a=1"}, []string{"", "a=1"},
		},
		{
			"two names of a file", func(p *program) { p.write("a", 0, "1"); p.link("a", "b"); p.sync("") },
			[]string{"a= b=", "a=0 b=0", "a=1 b=1"}, nil,
		},
		{
			"no sync", func(p *program) { p.write("a", 0, "1") },
			[]string{"", "a=", "a=0", "a=1"}, nil,
		},
		{
			"appended lines", func(p *program) {
				p.create("a", typeFile)
				p.sync("")
				p.write("a", 0, "1")
				p.write("a", 1, "2")
			}, []string{"a=", "a=0", "a=00", "a=1", "a=10", "a=12"}, nil, // never "02": a page is written as a whole
		},
		{
			"two pages", func(p *program) {
				p.create("a", typeFile)
				p.sync("")
				p.write("a", 0, page+"b")
			}, []string{"a=", "a=0…0", "a=a…", "a=0…b", "a=a…b"}, nil,
		},
		{
			"a shorter file", func(p *program) {
				p.write("a", 0, "123")
				p.sync("a")
				p.sync("")
				p.truncate("a", 1)
				p.write("a", 1, "x")
			}, []string{"a=123", "a=1x0", "a=1", "a=1x", "a=10"}, nil,
		},
		{
			"a failed sync, and another one", func(p *program) {
				p.write("a", 0, "1")
				p.sync("")
				p.syncRange("a", 0, 1<<62, shm.SyncFailed)
				p.sync("a")
			}, []string{"a="}, nil,
		},
		{
			"a write during a sync", func(p *program) {
				p.create("a", typeFile)
				p.sync("")
				p.write("a", 0, "1")
				begun := p.operation
				p.write("a", 1, "2")
				p.do(record{Record: shm.Record{Kind: shm.Synced, File: p.number("a"), Length: 1 << 62, Number: begun}})
			}, []string{"a=1", "a=10", "a=12"}, nil,
		},
		{
			"a sync of one page", func(p *program) {
				p.write("a", 0, page+"b")
				p.sync("a")
				p.sync("")
				p.write("a", 0, "x"+page+"y")
				p.syncRange("a", pageSize, 1, shm.SyncData)
			}, []string{"a=a…ay", "a=xa…y"}, nil,
		},
	}
}

func missingSyncsOfNames() []missingSync {
	return []missingSync{
		{
			"a file and its folder", func(p *program) { p.write("a", 0, "1"); p.sync("a"); p.sync("") },
			[]string{"a=1"}, nil,
		},
		{
			"a renaming without a sync of the file", func(p *program) {
				p.write("a", 0, "1")
				p.sync("a")
				p.write("b", 0, "2")
				p.rename("b", "a")
				p.sync("")
			}, []string{"a=", "a=0", "a=2"}, nil,
		},
		{
			"a renaming without a sync of the folder", func(p *program) {
				p.write("a", 0, "1")
				p.sync("a")
				p.sync("")
				p.write("b", 0, "2")
				p.sync("b")
				p.rename("b", "a")
			}, []string{"a=1 b=2", "a=2"}, []string{"a=1", "a=1 b=2", "a=2"},
		},
		{
			"a sync of a file that was changed before a renaming", func(p *program) {
				p.write("log", 0, "x")
				p.sync("log")
				p.write("b", 0, "2")
				p.sync("b")
				p.rename("b", "a")
				p.sync("log")
			}, []string{"b=2 log=x", "a=2 log=x"}, []string{"", "a=2", "b=2", "log=x", "a=2 log=x", "b=2 log=x"},
		},
		{
			"a sync of a file that was changed after a renaming", func(p *program) {
				p.write("b", 0, "2")
				p.sync("b")
				p.rename("b", "a")
				p.write("log", 0, "x")
				p.sync("log")
			}, []string{"a=2 log=x"}, []string{"", "a=2", "b=2", "log=x", "a=2 log=x", "b=2 log=x"},
		},
		{
			"a folder with another name", func(p *program) {
				p.create("new", typeFolder)
				p.write("new/a", 0, "1")
				p.sync("new/a")
				p.rename("new", "old")
				p.sync("")
				p.sync("old")
			}, []string{"old/= old/a=1"}, nil,
		},
		{
			"a removed file", func(p *program) {
				p.write("a", 0, "1")
				p.sync("a")
				p.sync("")
				p.remove("a")
			}, []string{"a=1", ""}, nil,
		},
	}
}

func missingSyncsOfSeveralFolders() []missingSync {
	return []missingSync{
		{
			"a renaming whose new folder is synced first", func(p *program) {
				p.create("x", typeFolder)
				p.create("x/a", typeFile)
				p.rename("x/a", "b")
				p.sync("")
				p.sync("x")
			}, []string{"b= x/="}, nil,
		},
		{
			"two renamings of a folder", func(p *program) {
				p.create("a", typeFolder)
				p.sync("")
				p.rename("a", "b")
				p.rename("b", "c")
			}, []string{"a/=", "b/=", "c/="}, nil,
		},
	}
}

// A loss of power must be able to show everything that a missing sync allows, and nothing else.
func TestALossOfPowerShowsWhatAMissingSyncAllows(t *testing.T) {
	for _, c := range slices.Concat(missingSyncsOfContent(), missingSyncsOfNames(), missingSyncsOfSeveralFolders()) {
		if c.strict == nil {
			c.strict = c.ext4
		}
		for strict, want := range map[bool][]string{false: c.ext4, true: c.strict} {
			p := newProgram(strict)
			c.use(p)
			found := map[string]bool{}
			for seed := range uint64(300) {
				found[describe(p.crash(choice.NewSeeded(seed)))] = true
			}
			require.ElementsMatch(t, want, slices.Collect(maps.Keys(found)), "%s, strict %v", c.name, strict)
		}
	}
}

// nothingLost picks the default of every choice.
type nothingLost struct{}

func (nothingLost) Choose(choice.Choice) int { return 0 }

// Whatever a program does, a power cut with the default choices loses nothing, and no power cut loses what was synced.
func TestSyncedDisksSurvive(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		strict := rapid.Bool().Draw(t, "strict")
		p := newProgram(strict)
		p.create("folder", typeFolder)
		name := rapid.SampledFrom([]string{"a", "b", "folder/a", "folder/b"})
		size := rapid.IntRange(0, 3*pageSize)
		t.Repeat(map[string]func(*rapid.T){
			"write": func(t *rapid.T) {
				letter := rapid.SampledFrom([]string{"a", "b"}).Draw(t, "letter")
				p.write(name.Draw(t, "name"), size.Draw(t, "offset"), strings.Repeat(letter, 1+size.Draw(t, "length")))
			},
			"resize":    func(t *rapid.T) { p.truncate(name.Draw(t, "name"), size.Draw(t, "size")) },
			"rename":    func(t *rapid.T) { p.rename(name.Draw(t, "from"), name.Draw(t, "to")) },
			"remove":    func(t *rapid.T) { p.remove(name.Draw(t, "name")) },
			"link":      func(t *rapid.T) { p.link(name.Draw(t, "from"), name.Draw(t, "to")) },
			"sync file": func(t *rapid.T) { p.sync(name.Draw(t, "name")) },
			"sync part": func(t *rapid.T) {
				offset, length := size.Draw(t, "offset"), 1+size.Draw(t, "length")
				p.syncRange(name.Draw(t, "name"), uint64(offset), uint64(length), shm.SyncData)
			},
			"sync all": func(t *rapid.T) {
				p.do(record{Record: shm.Record{Kind: shm.AllSynced, Number: p.operation + 1}})
				require.Equal(t, p.sees(), p.crash(choice.NewSeeded(rapid.Uint64().Draw(t, "seed"))))
			},
			"": func(t *rapid.T) {
				require.Equal(t, p.sees(), p.crash(nothingLost{}))
				p.crash(choice.NewSeeded(rapid.Uint64().Draw(t, "seed"))) // changes nothing of the disk
				require.Equal(t, p.sees(), p.crash(nothingLost{}))
			},
		})
	})
}

// allLost is a chooser with which a power cut loses every change that is not synced.
type allLost struct{}

func (allLost) Choose(choice.Choice) int { return losesAll }

func TestManyLossesOfOneFileDoNotHideOthers(t *testing.T) {
	p := newProgram(false)
	for _, name := range []string{"log", "temporary"} {
		p.create(name, typeFile)
		p.sync(name)
	}
	p.write("log", 0, "a")
	for i := range 2 * maxLosses {
		p.write("temporary", i, "b")
		p.state.root.names["temporary"].changes[i].stack = "log.Print"
	}
	_, lost := p.state.crash(&lossChooser{allLost{}, "a", map[string]*choice.Stream{}}, pageSize)
	require.Equal(t, []Loss{
		{What: "1 bytes of /log at 0 are lost"},
		{"1 bytes of /temporary at 0 are lost", "log.Print"}, {"1 bytes of /temporary at 1 are lost", "log.Print"},
		{"198 more changes of /temporary are lost, wholly or in part", "log.Print"},
	}, lost.Losses)
}
