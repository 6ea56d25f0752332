package searchcmd

import (
	"bytes"
	"encoding/xml"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/textfmt"
	"github.com/windtunnel/windtunnel/internal/search/gotest/accept"
	"github.com/windtunnel/windtunnel/internal/search/shards"
	"github.com/windtunnel/windtunnel/internal/simlib/findings"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// sleepScenario returns a scenario whose only task sleeps for a random time. It calls fail if that time is not zero,
// which is in about half of the runs.
func sleepScenario(name string, fail func(r *check.Run, by time.Duration)) explore.Scenario {
	return check.Scenario(name, func(r *check.Run) {
		by := check.Draw(r, "late by", 0, 0, 5*time.Millisecond, 30*time.Millisecond)
		w := r.World(sim.Config{Stalls: sim.Quiet(), IgnoreDataRaces: true}) // as the scenarios without --race
		w.Workload(w.AddNode("n1", func(core.Env) {}), "read", func(env core.Env) {
			_ = env.Sleep(env.Context(), by)
			if by > 0 {
				fail(r, by)
			}
		})
		w.Run()
	})
}

// fails and neverFail are arguments for sleepScenario. With fails, a late run fails; with neverFail, every run passes.
func fails(r *check.Run, by time.Duration) { r.Fatalf("late by %v", by) }

func neverFail(*check.Run, time.Duration) {}

// failsOnTwoLines counts as one bug (one cause): its two assertions have different keys, but are in one function.
func failsOnTwoLines(r *check.Run, by time.Duration) {
	if by > 20*time.Millisecond {
		r.Fatalf("very late, by %v", by)
	}
	r.Fatalf("late by %v", by)
}

// runCampaign runs a campaign of 60 seeds and returns its output.
func runCampaign(t *testing.T, s *SimCommand, all ...explore.Scenario) (code int, out, problems string) {
	t.Helper()
	var o, p bytes.Buffer
	c := &console.Console{Ctx: t.Context(), Out: &o, Err: &p}
	search := explore.Campaign{
		Scenarios: all, Base: 5, Seeds: 60, Parallel: 2, Collect: true, Strategy: explore.Random,
	}
	code = c.ExitCode(s.runAndReport(c, search, map[string]explore.Demands{
		"late": {Sometimes: []string{"nothing reaches this"}},
	}))
	return code, o.String(), p.String()
}

func filesIn(t *testing.T, folder, pattern string) []string {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(folder, pattern))
	require.NoError(t, err)
	return paths
}

func TestCampaignReportsACauseOnceAndContinues(t *testing.T) {
	s := &SimCommand{Out: t.TempDir(), Shrink: time.Minute, Verbose: true}
	code, out, problems := runCampaign(t, s, sleepScenario("late", failsOnTwoLines), sleepScenario("good", neverFail))
	require.Equal(t, 1, code, problems)
	require.Equal(t, 1, strings.Count(problems, "--- FAIL: late\n"), problems)
	require.Regexp(t, `(?m)^ *late +60 .* 0 of 1 .* 1$`, out)
	require.Regexp(t, `(?m)^ *good +60 .* 0$`, out)
	require.Contains(t, out, "late: \"nothing reaches this\" was never reached\n")
	kept := filesIn(t, s.Out, "*.json")
	require.Len(t, kept, 1)
	file, err := explore.ReadFile(kept[0])
	require.NoError(t, err)
	require.Len(t, file.Choices, 1, "shrinking must leave one choice")
	text, err := os.ReadFile(strings.TrimSuffix(kept[0], ".json") + ".txt")
	require.NoError(t, err)
	require.Contains(t, string(text), "replay: windtunnel replay "+textfmt.ShellQuote(kept[0]))
	require.Contains(t, problems, string(text))
}

// A campaign may run for days, and be killed. The folder killed gets a copy of the failure file as it is in the middle
// of the campaign, and a second campaign resumes from that copy.
func TestNewFailureIsReportedAndStoredWhileTheCampaignRuns(t *testing.T) {
	s := &SimCommand{Out: t.TempDir(), Shrink: time.Minute, simReports: simReports{GitHub: true}}
	killed := t.TempDir()
	var o, p bytes.Buffer
	c := &console.Console{Ctx: t.Context(), Out: &o, Err: &p}
	printed := ""
	next := sleepScenario("next", neverFail)
	observe := func(chooser choice.Chooser, keep bool) explore.Outcome {
		if files := filesIn(t, s.Out, "*.json"); len(files) == 1 && printed == "" {
			printed = p.String()
			text, err := os.ReadFile(files[0])
			require.NoError(t, err)
			require.NoError(t, os.WriteFile(filepath.Join(killed, filepath.Base(files[0])), text, 0o600))
		}
		return next.Body(chooser, keep)
	}
	search := explore.Campaign{
		Scenarios: []explore.Scenario{sleepScenario("late", failsOnTwoLines), {Name: next.Name, Body: observe}},
		Base:      5, Seeds: 20, Parallel: 1, Collect: true, Strategy: explore.Random,
	}
	require.Equal(t, 1, c.ExitCode(s.runAndReport(c, search, nil)))
	path := filesIn(t, s.Out, "*.json")[0]
	require.Regexp(t, `^--- new failure: late, after \d+s
failed: cmd/windtunnel/internal/searchcmd/sim_play_test.go:\d+, at .*
  .*late, by .*
seed \d+ \(run \d+ from base 5\), strategy .*
replay: windtunnel replay `+regexp.QuoteMeta(textfmt.ShellQuote(path))+"\n", printed)
	require.Equal(t, 1, strings.Count(p.String(), "--- new failure"), "both assertions are one cause")
	require.Equal(t, 1, strings.Count(p.String(), "::error "), p.String())

	early, err := explore.ReadFile(filesIn(t, killed, "*")[0])
	require.NoError(t, err)
	require.Zero(t, early.ShrunkFrom)
	s.Out = killed
	code, _, problems := runCampaign(t, s, sleepScenario("late", failsOnTwoLines))
	require.Equal(t, 1, code)
	require.NotContains(t, problems, "--- new failure")
	require.Contains(t, problems, "--- known failure: late: ")
	paths := filesIn(t, killed, "*.json")
	require.Len(t, paths, 1)
	resumed, err := explore.ReadFile(paths[0])
	require.NoError(t, err)
	require.Positive(t, resumed.ShrunkFrom, "the next campaign shrinks it")
}

func TestResumedCampaignKnowsItsCauses(t *testing.T) {
	s := &SimCommand{Out: t.TempDir(), Shrink: time.Minute}
	_, _, problems := runCampaign(t, s, sleepScenario("late", fails))
	require.Contains(t, problems, "--- FAIL: late\n")
	kept := filesIn(t, s.Out, "*")

	summary := filepath.Join(t.TempDir(), "summary.md")
	s.Summary = summary
	code, _, problems := runCampaign(t, s, sleepScenario("late", fails))
	require.Equal(t, 1, code, "a known failure still fails the campaign")
	require.NotContains(t, problems, "--- FAIL")
	require.Contains(t, problems, "replayed "+filesIn(t, s.Out, "*.json")[0]+": "+explore.Identical.String()+"\n")
	require.Regexp(t, `--- known failure: late: .*, again in [1-9]\d* runs?\n`, problems)
	require.Equal(t, kept, filesIn(t, s.Out, "*"))
	page, err := os.ReadFile(summary)
	require.NoError(t, err)
	require.Regexp(t, `### late: .* \(known, [1-9]\d* runs\)`, string(page))

	code, out, problems := runCampaign(t, s, sleepScenario("late", neverFail))
	require.Zero(t, code, "the bug is gone: %s", problems)
	require.Contains(t, problems, ": "+explore.Gone.String()+"\n")
	require.Contains(t, out, "failures: 0\n")

	code, _, problems = runCampaign(t, s, sleepScenario("late", failsOnTwoLines))
	require.Equal(t, 1, code)
	require.Contains(t, problems, ": "+explore.OtherFailure.String()+"\n")
	require.Equal(t, 1, strings.Count(problems, "--- FAIL: late\n"), "another cause is new: %s", problems)
}

func TestATaskThatBlocksNativelyIsReportedWithItsSeed(t *testing.T) {
	blocks := check.Scenario("blocks", func(r *check.Run) {
		w := r.World(sim.Config{StepLimit: 100 * time.Millisecond})
		w.Workload(w.AddNode("n1", func(core.Env) {}), "wait", func(core.Env) { <-make(chan int) })
		w.Run()
	})
	var o, p bytes.Buffer
	c := &console.Console{Ctx: t.Context(), Out: &o, Err: &p}
	search := explore.Campaign{
		Scenarios: []explore.Scenario{blocks}, Base: 5, Seeds: 1, Parallel: 1, Collect: true, Strategy: explore.Random,
	}
	s := &SimCommand{Out: t.TempDir(), Shrink: time.Minute, Strategy: "random"}
	require.Equal(t, 1, c.ExitCode(s.runAndReport(c, search, nil)))
	require.Regexp(t, `(?m)^run it again: windtunnel sim blocks --seed \d+ --seeds 1 --strategy random$`, p.String())
	require.Equal(t, []string{filepath.Join(s.Out, "report.html")}, filesIn(t, s.Out, "*.*"))
}

func TestADamagedFailureFileDoesNotTurnACampaignGreen(t *testing.T) {
	s := &SimCommand{Out: t.TempDir(), Shrink: time.Minute}
	_, _, _ = runCampaign(t, s, sleepScenario("late", fails))
	path := filesIn(t, s.Out, "*.json")[0]
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(path, text[:len(text)/2], 0o600))
	code, out, problems := runCampaign(t, s, sleepScenario("late", neverFail))
	require.Equal(t, 1, code)
	require.Contains(t, problems, path)
	require.Contains(t, out, "failures: 1\n")
}

func TestStopEarlyStopsAtTheFirstFailureThatIsNotKnown(t *testing.T) {
	s := &SimCommand{Out: t.TempDir(), StopEarly: true}
	runs := regexp.MustCompile(`(?m)^(\d+) runs, .* in `)
	code, out, _ := runCampaign(t, s, sleepScenario("late", fails), sleepScenario("good", neverFail))
	require.Equal(t, 1, code)
	require.NotEqual(t, "120", runs.FindStringSubmatch(out)[1])

	code, out, _ = runCampaign(t, s, sleepScenario("late", fails), sleepScenario("good", neverFail))
	require.Equal(t, 1, code)
	require.Equal(t, "120", runs.FindStringSubmatch(out)[1])
}

func TestCampaignWritesReportsForCI(t *testing.T) {
	folder := t.TempDir()
	s := &SimCommand{Out: folder, simReports: simReports{
		JUnit: filepath.Join(folder, "junit.xml"), Summary: filepath.Join(folder, "summary.md"), GitHub: true,
	}}
	_, _, problems := runCampaign(t, s, sleepScenario("late", fails), sleepScenario("good", neverFail))
	require.Regexp(t,
		`(?m)^::error file=cmd/windtunnel/internal/searchcmd/sim_play_test\.go,line=\d+,title=late%3A `, problems)
	require.Equal(t, 1, strings.Count(problems, "::error "))
	text, err := os.ReadFile(s.JUnit)
	require.NoError(t, err)
	var read struct {
		Suite struct {
			Tests    int `xml:"tests,attr"`
			Failures int `xml:"failures,attr"`
		} `xml:"testsuite"`
	}
	require.NoError(t, xml.Unmarshal(text, &read))
	require.Equal(t, []int{2, 1}, []int{read.Suite.Tests, read.Suite.Failures})
	page, err := os.ReadFile(s.Summary)
	require.NoError(t, err)
	require.Contains(t, string(page), "- late: \"nothing reaches this\" was never reached\n")
}

func TestCampaignPassesWithAnAcceptedFailure(t *testing.T) {
	t.Chdir(t.TempDir())
	s := &SimCommand{Out: "out", Shrink: time.Minute}
	code, _, _ := runCampaign(t, s, sleepScenario("late", fails))
	require.Equal(t, 1, code)
	kept, _ := findings.Read(s.Out)
	home, err := accept.SimulationHome("")
	require.NoError(t, err)
	_, _, err = accept.Add(kept[0], accept.Terms{}, home, "it does no harm")
	require.NoError(t, err)

	for _, s.Out = range []string{"out", "new"} {
		code, out, problems := runCampaign(t, s, sleepScenario("late", fails))
		require.Zero(t, code, out+problems)
		require.Regexp(t, `accepted: late: .*, in \d+ runs\n  it does no harm\n`, out)
		merged, err := shards.Merge{Folders: []string{s.Out}, Out: "merged"}.Read()
		require.NoError(t, err)
		require.Equal(t, []int{0, 1}, []int{merged.ExitCode(), merged.Count(findings.Accepted)})
	}
	code, _, _ = runCampaign(t, s, sleepScenario("late", failsOnTwoLines))
	require.Equal(t, 1, code, "these are other failures")
}
