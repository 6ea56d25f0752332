package searchcmd

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/search/shards"
	"github.com/windtunnel/windtunnel/internal/simlib/findings"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// breaks returns a scenario that breaks the invariant "once" in some runs, with one of the messages.
func breaks(name string, messages ...string) explore.Scenario {
	return explore.Scenario{Name: name, Body: func(chooser choice.Chooser, keep bool) explore.Outcome {
		message := ""
		o := check.Scenario(name, func(r *check.Run) {
			r.Reached("started")
			message = check.Draw(r, "bug", append([]string{""}, messages...)...)
			if message != "" {
				message = fmt.Sprintf(message, check.Draw(r, "job", "j1", "j2", "j3"))
			}
		}).Body(chooser, keep)
		if message != "" {
			o.Failure = &explore.Failure{Key: "once", Invariant: true, Message: message}
			o.Hash = choice.HashString(0, message)
		}
		return o
	}}
}

// The failure messages of two different bugs.
const (
	twice = "job %s was counted twice"
	lost  = "job %s was <lost>"
)

// night runs a nightly search of three shards, and returns their folders. which has the digits of the shards that run.
// Each shard starts in a copy of the merged folder.
func night(t *testing.T, merged string, base uint64, which string, all ...explore.Scenario) (folders []string) {
	t.Helper()
	for _, i := range which {
		s := &SimCommand{Out: t.TempDir(), Shrink: time.Minute}
		require.NoError(t, s.Shard.UnmarshalText([]byte(string(i)+"/3")))
		if err := os.CopyFS(s.Out, os.DirFS(merged)); !errors.Is(err, fs.ErrNotExist) {
			require.NoError(t, err)
		}
		c := &console.Console{Ctx: t.Context(), Out: &bytes.Buffer{}, Err: &bytes.Buffer{}}
		_ = s.runAndReport(c, explore.Campaign{
			Scenarios: all, Base: base, Seeds: 20, Parallel: 1, Collect: true, Strategy: explore.Random,
		}, map[string]explore.Demands{all[0].Name: {Sometimes: []string{"started", "ended"}}})
		folders = append(folders, s.Out)
	}
	return folders
}

// merge runs the command, and returns its exit code, its output and the record that it has written.
func merge(t *testing.T, m MergeCommand) (code int, out string, merged shards.Merged) {
	t.Helper()
	var b bytes.Buffer
	c := &console.Console{Ctx: t.Context(), StopNow: t.Context(), Out: &b, Err: &b, Data: &b}
	code = c.ExitCode(m.Run(c))
	if code != exitcode.Usage {
		require.NoError(t, json.Unmarshal([]byte(textOf(t, m.Out, "record/merged.json")), &merged))
	}
	return code, b.String(), merged
}

func textOf(t *testing.T, folder, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(folder, name))
	require.NoError(t, err)
	return string(text)
}

// statuses returns the status of each finding, by the last word of its message.
func statuses(m shards.Merged) map[string]findings.Status {
	all := map[string]findings.Status{}
	for _, f := range m.Findings {
		all[f.Message[strings.LastIndex(f.Message, " ")+1:]] += f.Status
	}
	return all
}

func TestMergeReportsOneFindingForEachBug(t *testing.T) {
	m := MergeCommand{Out: filepath.Join(t.TempDir(), "merged")}
	m.Summary, m.JUnit = filepath.Join(t.TempDir(), "summary.md"), filepath.Join(t.TempDir(), "junit.xml")
	m.Folders = night(t, m.Out, 5, "123", breaks("a", twice, lost), breaks("b", twice), breaks("good"))
	code, out, merged := merge(t, m)
	require.Equal(t, exitcode.Failed, code, out)
	require.Equal(t, map[string]findings.Status{"twice": findings.New, "<lost>": findings.New}, statuses(merged))
	require.Contains(t, out, "twice\n  seen in a, shard 1/3, 2/3, 3/3\n  seen in b, shard 1/3, 2/3, 3/3\n  replay: ")
	require.Contains(t, out, "<lost>\n  seen in a, shard 1/3, 2/3, 3/3\n  replay: ")
	require.Contains(t, out, "not covered: a: \"ended\" was never reached\n")
	require.Contains(t, out, "180 runs in 3 shards\n")
	require.Equal(t, map[string]uint64{"started": 60, "ended": 0}, merged.Tally.Scenarios["a"].States)
	for _, f := range merged.Findings {
		file, err := explore.ReadFile(filepath.Join(m.Out, f.File))
		require.NoError(t, err)
		require.Len(t, file.Choices, 1)
		require.Equal(t, f.Message, file.Failure.Message, "shrinking has turned one bug into the other")
	}
	require.Len(t, filesIn(t, m.Out, "*.txt"), 2)
	require.Contains(t, textOf(t, "", m.JUnit), `tests="3" failures="2" errors="0"`)
	require.Contains(t, textOf(t, "", m.Summary), "### once: job j1 was &lt;lost> (new, ")
	require.Contains(t, textOf(t, m.Out, "report.html"), "was &lt;lost&gt;</span>")

	record := textOf(t, m.Out, "record/merged.json")
	m.Folders = []string{m.Folders[2], m.Folders[0], m.Folders[1], m.Folders[0] + "/"}
	_, again, _ := merge(t, m)
	require.Equal(t, out, again)
	require.Equal(t, record, textOf(t, m.Out, "record/merged.json"))
}

func TestFindingsAreComparedWithTheLastMerge(t *testing.T) {
	need.Long(t)
	folder, base := filepath.Join(t.TempDir(), "merged"), uint64(0)
	next := func(wantCode int, want map[string]findings.Status, all ...explore.Scenario) shards.Merged {
		t.Helper()
		base++
		m := MergeCommand{Out: folder, Folders: night(t, folder, base, "123", all...)}
		var merged shards.Merged
		for range 2 { // a merge can be repeated
			code, out, got := merge(t, m)
			require.Equal(t, wantCode, code, out)
			require.Equal(t, want, statuses(got), out)
			merged = got
		}
		require.Len(t, filesIn(t, folder, "*.txt"), merged.Count(findings.New)+merged.Count(findings.Known))
		return merged
	}
	type want = map[string]findings.Status
	const a, b = "stale-level", "two-takers" // names of real scenarios, so they exist even if not searched
	first := next(exitcode.Failed, want{"twice": findings.New}, breaks(a, twice)).Findings[0]
	next(exitcode.Failed, want{"twice": findings.Known, "<lost>": findings.New}, breaks(a, twice), breaks(b, lost))
	next(exitcode.Failed, want{"twice": findings.Known, "<lost>": findings.Known},
		breaks("other")) // nothing is replayed
	reworded := breaks(a, "job %s was counted again")
	repaired := fixed(breaks(b, lost))
	merged := next(exitcode.Failed, want{"again": findings.Known, "<lost>": findings.Gone}, reworded, repaired)
	require.Equal(t, first.ID, merged.Findings[0].ID)
	require.Equal(t, 60+120+60, merged.Earlier.Runs())

	accepted := "format: 1\naccepted:\n  " + first.File + ": it is harmless\n"
	require.NoError(t, os.WriteFile(filepath.Join(folder, "accepted.yaml"), []byte(accepted), 0o600))
	next(exitcode.OK, want{"again": findings.Accepted}, reworded, fixed(breaks(b, lost)))
	require.Len(t, filesIn(t, folder, "*.json"), 1)
	next(exitcode.Failed, want{"again": findings.Accepted, "<lost>": findings.New}, reworded, breaks(b, lost))
	stale := next(exitcode.OK, want{"again": findings.Accepted, "<lost>": findings.Stale},
		reworded, breaks(b)).Findings[1]
	require.Contains(t, stale.WhyStale, "no longer fits")
	next(exitcode.Failed, want{"again": findings.Accepted, "<lost>": findings.New}, reworded, breaks("old name", lost))
	stale = next(exitcode.OK, want{"again": findings.Accepted, "<lost>": findings.Stale}, reworded).Findings[1]
	require.Equal(t, "old name no longer exists", stale.WhyStale)
	next(exitcode.OK, want{"again": findings.Accepted}, reworded)
}

// fixed returns a scenario that makes the same choices, and passes.
func fixed(s explore.Scenario) explore.Scenario {
	return explore.Scenario{Name: s.Name, Body: func(chooser choice.Chooser, keep bool) explore.Outcome {
		o := s.Body(chooser, keep)
		o.Failure = nil
		return o
	}}
}

func TestAFixedFindingIsGoneIfTheShardStartsFromItsOwnFolder(t *testing.T) {
	m := MergeCommand{Out: t.TempDir()}
	m.Folders = night(t, m.Out, 1, "1", breaks("a", twice))
	own := m.Folders[0]
	merge(t, m)
	m.Folders = night(t, own, 2, "1", fixed(breaks("a", twice)))
	_, out, merged := merge(t, m)
	require.Equal(t, map[string]findings.Status{"twice": findings.Gone}, statuses(merged), out)
}

// A finding counts as known if the shards began with it, even if the output folder of the merge is empty.
func TestAMergeIntoAnEmptyFolderKnowsWhatItsShardsStartedFrom(t *testing.T) {
	first := MergeCommand{Out: t.TempDir()}
	first.Folders = night(t, first.Out, 1, "1", breaks("a", twice))
	merge(t, first)
	_, out, merged := merge(t, MergeCommand{Out: t.TempDir(), Folders: night(t, first.Out, 2, "2", breaks("a", twice))})
	require.Equal(t, map[string]findings.Status{"twice": findings.Known}, statuses(merged), out)
}

func TestAMergeDoesNotPassWithoutAllShards(t *testing.T) {
	none := t.TempDir()
	good, lastNight := night(t, none, 5, "123", breaks("good")), night(t, none, 4, "3", breaks("good"))
	with := func(record string) string {
		folder := t.TempDir()
		require.NoError(t, os.Mkdir(filepath.Join(folder, "record"), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(folder, "record/search.json"), []byte(record), 0o600))
		return folder
	}
	third := textOf(t, good[2], "record/search.json")
	edited := func(old, by string) string { return with(strings.Replace(third, old, by, 1)) }
	for _, c := range []struct {
		third string // the folder that is passed as the third shard
		code  int
		want  string
	}{
		{good[2], exitcode.OK, "60 runs in 3 shards"},
		{good[1], exitcode.Incomplete, "shard 3/3 is missing (sim --strategy random, base seed 5)"},
		{lastNight[0], exitcode.Incomplete, "shards 1/3 to 2/3 are missing (sim --strategy random, base seed 4)"},
		{night(t, none, 5, "2", breaks("good"))[0], exitcode.Incomplete, "40 runs in 2 shards"},
		{filepath.Join(none, "absent"), exitcode.Incomplete, "no search has written to "},
		{with(third[:len(third)/2]), exitcode.Incomplete, "search.json is damaged"},
		{edited(`"format":1`, `"format":2`), exitcode.Incomplete, "has format 2, this program reads 1"},
		{edited(`"done":true`, `"done":false`), exitcode.Incomplete, "shard 3/3 did not finish"},
		{edited(`"done":true`, `"done":true,"error":"no Go"`), exitcode.NotStarted, "shard 3/3 could not run: no Go"},
		{edited(`"done":true`, `"done":true,"problems":["two traces"]`), exitcode.Failed, "incomplete: two traces"},
		{edited(`"done":true`, `"failures":[{"file":"../a.json"}]`), exitcode.Incomplete, "not the name of a failure"},
		{edited(`"done":true`, `"failures":[{"file":"a.json"}]`), exitcode.Failed, "1 new"},
	} {
		code, out, _ := merge(t, MergeCommand{Out: t.TempDir(), Folders: []string{good[0], good[1], c.third}})
		require.Contains(t, out, c.want)
		require.Equal(t, c.code, code, out)
	}
	code, out, _ := merge(t, MergeCommand{Out: good[0], Folders: good[1:]})
	require.Equal(t, exitcode.Usage, code, out)
}

func TestCoverageProfilesAddUp(t *testing.T) {
	m := MergeCommand{Out: t.TempDir(), Folders: night(t, t.TempDir(), 5, "12", breaks("good"))}
	for i, profile := range []string{
		"mode: count\na/a.go:3.1,4.2 1 2\na/a.go:10.1,11.2 2 0\n",
		"mode: count\na/b.go:1.1,2.2 1 0\na/a.go:3.1,4.2 1 5\n",
	} {
		require.NoError(t, os.WriteFile(filepath.Join(m.Folders[i], "cover.out"), []byte(profile), 0o600))
	}
	merge(t, m)
	require.Equal(t, "mode: count\na/a.go:3.1,4.2 1 7\na/a.go:10.1,11.2 2 0\na/b.go:1.1,2.2 1 0\n",
		textOf(t, m.Out, "cover-merged.out"))
}

// The sample is the folder of one shard of a second nightly search. That shard started from a copy of the first
// search's merged folder. With the flag -record, need.Record returns a folder to which the test writes a new sample.
func TestAFolderOfFormat1IsMerged(t *testing.T) {
	sample := cmp.Or(need.Record(), "testdata/format1")
	if need.Record() != "" {
		first := MergeCommand{Out: t.TempDir()}
		first.Folders = night(t, first.Out, 1, "123", breaks("a", twice))
		merge(t, first)
		second := night(t, first.Out, 2, "2", breaks("a", twice), breaks("b", lost))[0]
		for _, page := range append(filesIn(t, second, "*.html"), filesIn(t, second, "*.txt")...) {
			require.NoError(t, os.Remove(page))
		}
		require.NoError(t, os.CopyFS(sample, os.DirFS(second)))
	}
	_, out, merged := merge(t, MergeCommand{Out: t.TempDir(), Folders: []string{sample}})
	require.Equal(t, map[string]findings.Status{"twice": findings.Known, "<lost>": findings.New}, statuses(merged), out)
	require.Contains(t, out, "40 runs in 1 shard, 100 with earlier merges")
	require.Len(t, merged.Missing, 2)
}
