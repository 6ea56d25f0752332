package nodedisk

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/abi/shm"
	_ "github.com/windtunnel/windtunnel/internal/dev/rapidseed"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// This file has the contract of both disk models, sim.Disk and this package's. A store that is tested in the simulator
// and then as a program must meet the same rules. The contract covers what both models support: the files of one
// folder.

const contractSector = 512

// diskCall is a file operation of a program. "sync names" syncs the folder. Calls on a file that does not exist do
// nothing.
type diskCall struct {
	verb     string // create, write, truncate, sync, fail sync, rename, remove or sync names
	name, to string
	at       int // the offset of a write, or the new size
	data     string
}

// diskModel makes calls on an empty disk, and returns the content of its files by name before and after a crash.
type diskModel struct {
	name         string
	crash        func(t require.TestingT, calls []diskCall, chooser choice.Chooser) (before, after map[string]string)
	orderedNames bool // a change of names survives only if all earlier changes do
}

func diskModels() []diskModel {
	return []diskModel{
		{"simulator", crashSimulatedDisk, true},
		{"node", crashNodeDisk(false), true},
		{"strict node", crashNodeDisk(true), false},
	}
}

// crashNodeDisk cuts the power of a node's disk. A strict disk keeps only what POSIX promises, and not what ext4 adds.
func crashNodeDisk(strict bool) func(require.TestingT, []diskCall, choice.Chooser) (_, _ map[string]string) {
	return func(_ require.TestingT, calls []diskCall, chooser choice.Chooser) (before, after map[string]string) {
		p := newProgram(strict) // simulates the system calls of a program on a node's disk
		for _, c := range calls {
			p.call(c)
		}
		left, _ := p.state.crash(&lossChooser{chooser, "a", map[string]*choice.Stream{}}, contractSector)
		return contentsOf(p.state.root), contentsOf(left)
	}
}

func (p *program) call(c diskCall) {
	switch {
	case c.verb == "sync names":
		p.sync("")
	case c.verb == "create":
		p.create(c.name, typeFile)
		p.truncate(c.name, 0)
	case p.number(c.name) == 0: // the file has no inode number, so it does not exist
	case c.verb == "write":
		p.write(c.name, c.at, c.data)
	case c.verb == "truncate":
		p.truncate(c.name, c.at)
	case c.verb == "sync":
		p.sync(c.name)
	case c.verb == "fail sync":
		p.syncRange(c.name, 0, 1<<62, shm.SyncFailed)
	case c.verb == "rename":
		p.rename(c.name, c.to)
	case c.verb == "remove":
		p.remove(c.name)
	}
}

func contentsOf(folder *inode) map[string]string {
	contents := map[string]string{}
	for name, file := range folder.names {
		data := make([]byte, file.current.size)
		for number, p := range file.current.pages {
			copy(data[number*pageSize:], p[:])
		}
		contents[name] = string(data)
	}
	return contents
}

func crashSimulatedDisk(t require.TestingT, calls []diskCall, chooser choice.Chooser) (_, _ map[string]string) {
	w := sim.NewWorld(sim.Config{Chooser: chooser, Stalls: sim.Quiet(), IgnoreDataRaces: true})
	n := w.AddNode("a", func(env core.Env) {
		for _, c := range calls {
			if err := callSimulatedDisk(sim.DiskOf(env), c); err != nil {
				w.Fail("disk", err.Error())
			}
		}
		_ = env.Sleep(env.Context(), core.Forever) // until the crash
	})
	var before map[string]string
	w.After(time.Second, "crash", func() {
		before = readSimulatedDisk(t, n.Disk())
		n.Crash()
	})
	require.Nil(t, w.Run())
	return before, readSimulatedDisk(t, n.Disk())
}

func callSimulatedDisk(d *sim.Disk, c diskCall) error {
	switch c.verb {
	case "sync names":
		return d.Sync()
	case "create":
		_, err := d.Create(c.name)
		return err
	}
	if names, err := d.Names(); !slices.Contains(names, c.name) {
		return err
	}
	f, err := d.Open(c.name)
	if err != nil {
		return err
	}
	switch c.verb {
	case "write":
		_, err = f.WriteAt([]byte(c.data), int64(c.at))
	case "truncate":
		err = f.Truncate(int64(c.at))
	case "sync":
		err = f.Sync()
	case "fail sync":
		err = d.Configure(sim.DiskConfig{FailedSyncs: 1000})
		if f.Sync() == nil {
			err = errors.New("the sync does not fail")
		}
		err = errors.Join(err, d.Configure(sim.DiskConfig{}))
	case "rename":
		err = d.Rename(c.name, c.to)
	case "remove":
		err = d.Remove(c.name)
	}
	return errors.Join(err, f.Close())
}

func readSimulatedDisk(t require.TestingT, d *sim.Disk) map[string]string {
	names, err := d.Names()
	require.NoError(t, err)
	contents := map[string]string{}
	for _, name := range names {
		f, err := d.Open(name)
		require.NoError(t, err)
		size, err := f.Size()
		require.NoError(t, err)
		data := make([]byte, size)
		_, err = f.ReadAt(data, 0)
		require.NoError(t, err)
		contents[name] = string(data)
	}
	return contents
}

// specFile is a file of the specification: each content that it has had since its last sync, the latest last.
type specFile struct{ versions []string }

// specDisk is the specification: each state that the folder has had since its last sync, the latest last.
type specDisk []map[string]*specFile

// specify returns the state of the specification after the calls.
func specify(calls []diskCall) specDisk {
	folders := specDisk{{}}
	for _, c := range calls {
		names := maps.Clone(folders[len(folders)-1])
		file := names[c.name]
		switch {
		case c.verb == "sync names":
			folders = nil
		case c.verb == "create" && file == nil:
			names[c.name] = &specFile{[]string{""}}
		case file == nil:
		case c.verb == "rename":
			delete(names, c.name)
			names[c.to] = file
		case c.verb == "remove":
			delete(names, c.name)
		default:
			file.call(c)
		}
		folders = append(folders, names)
	}
	return folders
}

func (f *specFile) latest() string { return f.versions[len(f.versions)-1] }

func (f *specFile) call(c diskCall) {
	old, end := f.latest(), c.at+len(c.data)
	switch c.verb {
	case "sync":
		f.versions = []string{old}
	case "write":
		f.versions = append(f.versions, padded(old, 0, c.at)+c.data+old[min(end, len(old)):])
	default: // create and truncate
		f.versions = append(f.versions, padded(old, 0, c.at))
	}
}

// padded returns a part of a content, with zeros beyond its end.
func padded(content string, from, until int) string {
	part := content[min(from, len(content)):min(until, len(content))]
	return part + strings.Repeat("\x00", until-from-len(part))
}

// allows reports whether a crash may leave a content. The file is cut into pieces at the ends of its sectors, and at
// the sizes that it has had. The content must end at the end of a piece, and each piece must match one of the file's
// versions.
func (f *specFile) allows(content string) bool {
	var cuts []int
	for _, version := range f.versions {
		cuts = append(cuts, len(version))
	}
	shortest, longest := slices.Min(cuts), slices.Max(cuts)
	for at := 0; at < longest; at += contractSector {
		cuts = append(cuts, at)
	}
	slices.Sort(cuts)
	last := slices.Index(cuts, len(content))
	if last < 0 || len(content) < shortest {
		return false
	}
	for i, from := range cuts[:last] {
		has := func(version string) bool { return padded(version, from, cuts[i+1]) == content[from:cuts[i+1]] }
		if !slices.ContainsFunc(f.versions, has) {
			return false
		}
	}
	return true
}

// allows reports whether a crash may leave these contents under the given names. There must be a single state of the
// folder that explains all of the names.
func (d specDisk) allows(contents map[string]string, names ...string) bool {
	return slices.ContainsFunc(d, func(folder map[string]*specFile) bool {
		return !slices.ContainsFunc(names, func(name string) bool {
			content, exists := contents[name]
			return exists != (folder[name] != nil) || exists && !folder[name].allows(content)
		})
	})
}

func (d specDisk) contents() map[string]string {
	contents := map[string]string{}
	for name, file := range d[len(d)-1] {
		contents[name] = file.latest()
	}
	return contents
}

func drawDiskCalls(t *rapid.T, names []string) []diskCall {
	verbs := []string{"write", "create", "write", "sync", "rename", "sync names", "truncate", "write", "remove"}
	offset := rapid.OneOf(rapid.IntRange(0, 3*contractSector), rapid.IntRange(pageSize-1, 2*pageSize))
	calls := []diskCall{{verb: "create", name: names[0]}}
	for i := range rapid.IntRange(1, 25).Draw(t, "calls") {
		c := diskCall{verb: rapid.SampledFrom(verbs).Draw(t, "verb"), name: rapid.SampledFrom(names).Draw(t, "name")}
		switch c.verb {
		case "write":
			c.at, c.data = offset.Draw(t, "offset"), strings.Repeat(string(rune('a'+i)), 1+offset.Draw(t, "length"))
		case "truncate":
			c.at = offset.Draw(t, "size")
		case "rename":
			c.to = rapid.SampledFrom(names).Draw(t, "to")
		}
		calls = append(calls, c)
	}
	return calls
}

// A program reads what it has written. A crash with the default choices loses nothing. Any other crash keeps what was
// synced, tears no sector, invents no data, and is determined by its choices.
func TestDiskContractACrashTakesOnlyWhatWasNotSynced(t *testing.T) {
	names := []string{"a", "b", "c"}
	for _, model := range diskModels() {
		t.Run(model.name, rapid.MakeCheck(func(t *rapid.T) {
			calls := drawDiskCalls(t, names)
			spec := specify(calls)
			before, after := model.crash(t, calls, choice.NewReplayer(nil, nil))
			require.Equal(t, spec.contents(), before)
			require.Equal(t, before, after)
			seed := rapid.Uint64().Draw(t, "seed")
			for i := range uint64(4) {
				recorder := choice.NewRecorder(choice.NewSeeded(seed + i))
				_, after = model.crash(t, calls, recorder)
				for _, name := range names {
					require.True(t, spec.allows(after, name), "%s is %q", name, after[name])
				}
				require.True(t, !model.orderedNames || spec.allows(after, names...), "names change out of order")
				_, replayed := model.crash(t, calls, choice.NewReplayer(recorder.Answers(), nil))
				require.Equal(t, after, replayed)
			}
		}))
	}
}

// Each model can produce the data losses of well-known storage bugs. In the results, a letter stands for a sector: o is
// old, n is new, and 0 is zeros.
func TestDiskContractACrashShowsEachMissingSync(t *testing.T) {
	write := func(name string, sector int, letters string) diskCall {
		c := diskCall{verb: "write", name: name, at: sector * contractSector}
		for _, letter := range letters {
			c.data += strings.Repeat(string(letter), contractSector)
		}
		return c
	}
	syncA, syncB := diskCall{verb: "sync", name: "a"}, diskCall{verb: "sync", name: "b"}
	createB, replace := diskCall{verb: "create", name: "b"}, diskCall{verb: "rename", name: "b", to: "a"}
	syncNames := diskCall{verb: "sync names"}
	stored := []diskCall{{verb: "create", name: "a"}, write("a", 0, "oo"), syncA, syncNames}
	for name, c := range map[string]struct {
		calls []diskCall
		want  []string // all possible contents of the file a
	}{
		"a torn write":       {[]diskCall{write("a", 0, "nn")}, []string{"oo", "no", "on", "nn"}},
		"reordered writes":   {[]diskCall{write("a", 0, "x"), write("a", 1, "y")}, []string{"oo", "xo", "oy", "xy"}},
		"an append":          {[]diskCall{write("a", 2, "n")}, []string{"oo", "oo0", "oon"}},
		"a truncation":       {[]diskCall{{verb: "truncate", name: "a"}}, []string{"oo", ""}},
		"a removal":          {[]diskCall{{verb: "remove", name: "a"}}, []string{"oo", "absent"}},
		"an unsynced file":   {[]diskCall{createB, write("b", 0, "n"), replace, syncNames}, []string{"", "0", "n"}},
		"an unsynced folder": {[]diskCall{createB, write("b", 0, "n"), syncB, replace}, []string{"oo", "n"}},
		"a safe replacement": {[]diskCall{createB, write("b", 0, "n"), syncB, replace, syncNames}, []string{"n"}},
	} {
		for _, model := range diskModels() {
			require.ElementsMatch(t, c.want, crashResults(t, model, slices.Concat(stored, c.calls)),
				"%s: %s", model.name, name)
		}
	}
	retried := slices.Concat(stored, []diskCall{write("a", 0, "n"), {verb: "fail sync", name: "a"}, syncA})
	for _, model := range diskModels() {
		require.Contains(t, crashResults(t, model, retried), "oo", "%s: a retried sync may lose data", model.name)
	}
}

// crashResults returns the contents that file a has after many crashes, with a letter for each sector.
func crashResults(t *testing.T, model diskModel, calls []diskCall) []string {
	found := map[string]bool{}
	for seed := range uint64(150) {
		_, after := model.crash(t, calls, choice.NewSeeded(seed))
		content, exists := after["a"]
		letters := ""
		for sector := range slices.Chunk([]byte(content), contractSector) {
			letters += fmt.Sprintf("%c", max(sector[0], '0'))
		}
		if !exists {
			letters = "absent"
		}
		found[letters] = true
	}
	return slices.Collect(maps.Keys(found))
}
