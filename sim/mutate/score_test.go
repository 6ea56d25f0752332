package mutate

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/windtunnel/windtunnel/internal/dev/need"
	_ "github.com/windtunnel/windtunnel/internal/dev/rapidseed"
)

// killedAt has, for each base seed, the number of the first schedule that caught the mutant, or 0 for a miss. want is
// the median and the 95th percentile.
func TestQuantilesAreMeasuredValuesAndAMissSortsLast(t *testing.T) {
	for name, c := range map[string]struct {
		killedAt []int
		want     string
	}{
		"one":   {[]int{7}, "7 / 7"},
		"three": {[]int{9, 1, 5}, "5 / 9"},
		"twenty": {
			[]int{20, 19, 18, 17, 16, 15, 14, 13, 12, 11, 10, 9, 8, 7, 6, 5, 4, 3, 2, 1}, "10 / 19",
		},
		"two misses":     {[]int{0, 3, 0, 1, 2}, "3 / > 1,000"},
		"mostly misses":  {[]int{0, 0, 1}, "> 1,000 / > 1,000"},
		"never":          {[]int{0, 0, 0, 0}, "> 1,000 on 4 of 4"},
		"a large number": {[]int{12034}, "12,034 / 12,034"},
	} {
		require.Equal(t, c.want, Score{Schedules: 1000, KilledAt: c.killedAt}.String(), name)
	}
}

func score(strategy string, killedAt ...int) Score {
	return Score{Strategy: strategy, Schedules: 1000, KilledAt: killedAt}
}

// scored returns enough results for a score page (SCORE.md), not sorted.
func scored() []Result {
	byScenario := func(id string, verdict Verdict, scores ...Score) Result {
		m := Mutant{ID: id, What: "w", Scenario: "s", Invariant: "a | b"}
		return Result{Mutant: m, Verdict: verdict, Scores: scores}
	}
	tested := Result{Mutant: Mutant{ID: "tested", Test: Test{"./a", "TestB"}}, Verdict: Caught}
	return []Result{
		tested,
		byScenario("easy", Caught, score("random", 1, 2, 3, 4, 5), score("pct", 6, 7, 8, 9, 10)),
		byScenario("only-pct", Survived, score("random", 0, 0, 0, 0), score("pct", 300, 1000, 1, 700, 0)),
		byScenario("only-random", Caught, score("random", 40, 41, 2, 90, 99), score("pct", 0, 0, 0, 0)),
		byScenario("unbuilt", NotBuilding),
	}
}

func TestScorePageMatchesItsGoldenFile(t *testing.T) {
	var page strings.Builder
	require.NoError(t, WriteScore(&page, scored(), "mutants -score SCORE.md"))
	golden := filepath.Join("testdata", "SCORE.md")
	want, err := os.ReadFile(golden)
	require.NoError(t, err)
	require.Equal(t, string(want), page.String())
}

func TestScorePageReadsBackAsItsResults(t *testing.T) {
	check := func(t require.TestingT, results []Result) {
		var page strings.Builder
		require.NoError(t, WriteScore(&page, results, "c"))
		record, err := ReadRecord(strings.NewReader(page.String()))
		require.NoError(t, err)
		require.Equal(t, NewRecord(results), record)
	}
	check(t, scored())
	rapid.Check(t, func(t *rapid.T) {
		killedAt := rapid.SliceOfN(rapid.IntRange(0, 1_000_000), 1, 20)
		check(t, []Result{{
			Mutant: Mutant{ID: "m", Scenario: "s", Invariant: "i"}, Verdict: Caught,
			Scores: []Score{score("", killedAt.Draw(t, "own")...), score("pos", killedAt.Draw(t, "pos")...)},
		}})
	})
}

func TestMalformedScorePageIsRefused(t *testing.T) {
	head := "| mutant | verdict | random | " + firstColumn + " | invariant (scenario) |\n" +
		"|---|---|---|---|---|\n"
	for page, want := range map[string]string{
		"# nothing\n\n| strategy | mutants |\n|---|---|\n| pos | 3 |\n": "no table of mutants",
		head + "| m | caught | soon / 4 | 1 | i (s) |\n":                `line 3: schedules "soon"`,
		head + "| m | caught | 3 / 4 | 1; x | i (s) |\n":                `line 3: schedules "x"`,
		head + "| m | caught |\n":                                       "line 3: 2 cells",
	} {
		_, err := ReadRecord(strings.NewReader(page))
		require.ErrorContains(t, err, want, page)
	}
}

func TestEachStrategyHasAScoreAndTheFirstGivesTheVerdict(t *testing.T) {
	need.Compiler(t)
	mutants := mutantsNamed(t, "caught")
	config := Config{
		Root: toyModule, Package: "./bank", Bases: 6, Schedules: 200, Strategies: []string{"random", "pct"},
	}
	results, err := Run(t.Context(), config, mutants)
	require.NoError(t, err)
	require.Equal(t, Caught, results[0].Verdict)
	require.Equal(t, 6, results[0].Scores[0].Caught())
	require.Equal(t, []int{0, 0, 0, 0}, results[0].Scores[1].KilledAt, "given up after the first base seeds")

	config.Strategies = []string{"pct", "random"}
	results, err = Run(t.Context(), config, mutants)
	require.NoError(t, err)
	require.Equal(t, Survived, results[0].Verdict)

	_, err = Run(t.Context(), Config{Root: toyModule, Strategies: []string{"pos", "pct", "pos"}}, nil)
	require.ErrorContains(t, err, `has "pos" twice`)
}

// mutantsNamed returns the mutants of testdata with these ids.
func mutantsNamed(t *testing.T, ids ...string) []Mutant {
	t.Helper()
	var mutants []Mutant
	for _, id := range ids {
		text, err := os.ReadFile(filepath.Join("testdata", "mutants", id+".txtar"))
		require.NoError(t, err)
		m, err := Parse(text)
		require.NoError(t, err)
		mutants = append(mutants, m)
	}
	return mutants
}

func TestResultsInTheResumeFileAreNotMeasuredAgain(t *testing.T) {
	need.Compiler(t)
	kept := filepath.Join(t.TempDir(), "kept.jsonl")
	config := Config{
		Root: toyModule, Package: "./bank", Bases: 2, Schedules: 200, Strategies: []string{"random"}, Resume: kept,
	}
	mutants := mutantsNamed(t, "caught", "tested")
	first, err := Run(t.Context(), config, mutants)
	require.NoError(t, err)

	// A partial line, as a killed run leaves it, is ignored. The program's source is missing, so nothing can be
	// measured again.
	file, err := os.OpenFile(kept, os.O_APPEND|os.O_WRONLY, 0)
	require.NoError(t, err)
	_, err = file.WriteString(`{"mutant":"caught","dig`)
	require.NoError(t, err)
	require.NoError(t, file.Close())
	config.Root = t.TempDir()
	again, err := Run(t.Context(), config, mutants)
	require.NoError(t, err)
	for i := range first {
		require.Equal(t, first[i].Verdict, again[i].Verdict)
		require.Equal(t, first[i].mainScore().KilledAt, again[i].mainScore().KilledAt)
	}

	// A change of any setting or of the mutant requires a new measurement.
	for name, change := range map[string]func(c *Config, m *Mutant){
		"bases":      func(c *Config, _ *Mutant) { c.Bases++ },
		"seed":       func(c *Config, _ *Mutant) { c.Seed = 2 },
		"schedules":  func(c *Config, _ *Mutant) { c.Schedules++ },
		"strategies": func(c *Config, _ *Mutant) { c.Strategies = []string{"random", "pct"} },
		"mutant":     func(_ *Config, m *Mutant) { m.Edits[0].New = "return nil" },
	} {
		config, mutants := config, mutantsNamed(t, "caught")
		change(&config, &mutants[0])
		results, err := Run(t.Context(), config, mutants)
		require.NoError(t, err)
		require.Equal(t, NotApplying, results[0].Verdict, name)
	}

	require.NoError(t, os.WriteFile(kept, []byte("junk\n"), 0o600))
	_, err = Run(t.Context(), config, mutants)
	require.ErrorContains(t, err, "what is kept in "+kept)
	_, err = Run(t.Context(), Config{Root: toyModule, Resume: kept, Shrink: time.Second}, nil)
	require.ErrorContains(t, err, "exclude each other")
}

func TestAnInterruptedRunLosesWhatItWasMeasuring(t *testing.T) {
	need.Compiler(t)
	kept := filepath.Join(t.TempDir(), "kept.jsonl")
	ctx, cancel := context.WithCancelCause(t.Context())
	enough := errors.New("enough")
	config := Config{
		Root: toyModule, Package: "./bank", Bases: 2, Schedules: 200, Resume: kept, Parallel: 1,
		Each: func(Result) { cancel(enough) },
	}
	_, err := Run(ctx, config, mutantsNamed(t, "tested", "caught"))
	require.ErrorIs(t, err, enough)
	text, err := os.ReadFile(kept)
	require.NoError(t, err)
	require.Regexp(t, `^\{"mutant":"tested",.*"test":"./bank TestDrainEmpties"\}\n$`, string(text))
}

func TestAMutantThatDoesBadlyOnFewBaseSeedsIsMeasuredOnMore(t *testing.T) {
	need.Compiler(t)
	config := Config{Root: toyModule, Package: "./bank", Bases: 8, Schedules: 200}
	mutants := mutantsNamed(t, "caught", "survives", "tested")
	full, err := Run(t.Context(), config, mutants)
	require.NoError(t, err)
	median := full[0].mainScore().Median()
	require.Greater(t, median, slowerFactor, "the median must be high enough to count as slower than 1")
	config.Bases = QuickBases
	quick, err := Run(t.Context(), config, mutants[:1])
	require.NoError(t, err)

	// before is the stored score: the number of schedules that it took to catch the mutant, as a median and for each of
	// the first base seeds. repeats says that the mutant must be measured again, on more base seeds.
	for name, c := range map[string]struct {
		before  Recorded
		repeats bool
		want    Verdict
	}{
		"unchanged":                {NewRecord(full)["caught"], false, Caught},
		"only the median is equal": {Recorded{Median: median, First: []int{2, 2, 2}}, false, Caught},
		"much slower":              {Recorded{Median: 1, First: []int{1, 1, 1}}, true, Slower},
		"same first three results": {Recorded{Median: 1, First: full[0].mainScore().KilledAt[:3]}, false, Slower},
		"not measured":             {Recorded{}, false, Caught},
	} {
		record := Record{"caught": c.before}
		require.Equal(t, c.repeats, record.needsMoreSeeds(quick[0]), name)
		judged := full[0]
		record.compare(&judged)
		require.Equal(t, c.want, judged.Verdict, name)
	}
	nearly := Recorded{Median: (median + slowerFactor - 1) / slowerFactor, First: []int{1, 1, 1}}
	require.False(t, nearly.slower(full[0]))

	seen := map[string]int{}
	config.Bases = 8
	config.Each = func(r Result) { seen[r.Mutant.ID]++ }
	results, err := RunAgainst(t.Context(), config, mutants,
		Record{"caught": {Median: 1, First: []int{1, 1, 1}}, "tested": {}})
	require.NoError(t, err)
	require.Equal(t, map[string]int{"caught": 2, "survives": 2, "tested": 1}, seen)
	require.Equal(t, Slower, results[0].Verdict)
	require.Contains(t, results[0].Reason, "over 8 base seeds is ")
	require.Contains(t, results[0].Reason, ", more than 4 times the recorded 1")
	require.Equal(t, Survived, results[1].Verdict)
	require.Equal(t, Caught, results[2].Verdict)
}

func TestAStaleRecordNamesUnmeasuredAndRemovedMutants(t *testing.T) {
	record := Record{"a": {}, "gone": {}, "left": {}}
	require.Equal(t, []string{"not measured yet: b, c", "measured, but no mutant any more: gone, left"},
		record.Stale([]Mutant{{ID: "a"}, {ID: "b", Scenario: "s"}, {ID: "c", Scenario: "s"}, {ID: "by-a-test"}}))
	require.Empty(t, record.Stale([]Mutant{{ID: "a"}, {ID: "gone"}, {ID: "left"}}))
}

func TestThe95thPercentileToleratesOneMissInTwenty(t *testing.T) {
	var s Score
	for schedules := range 20 { // 0 is a base seed that has never caught the mutant.
		s.KilledAt = append(s.KilledAt, schedules)
	}
	require.Equal(t, 19, s.Percentile95())
	s.KilledAt[1] = 0
	require.Zero(t, s.Percentile95())
}

func TestTheTableOfShrinkingHasEachMutantsFirstFailure(t *testing.T) {
	var table strings.Builder
	require.NoError(t, WriteShrinking(&table, []Result{{Mutant: Mutant{ID: "survivor"}}, {
		Mutant: Mutant{ID: "late", Scenario: "crash"},
		Shrunk: []Shrinking{{Before: 500, After: 2, Unverified: 1, Runs: 40, Milliseconds: 1500}, {Before: 7}},
	}}))
	_, rows, _ := strings.Cut(table.String(), "---|\n")
	require.Equal(t, "| late | crash | 500 | 2 | 1 | 40 | 1.5 s |\n", rows)
}

// A blunt mutant fails on the first schedule of every search, so catching it proves nothing.
func TestASuitePassesOnlyWithCaughtAndBluntMutants(t *testing.T) {
	for verdict, want := range map[Verdict]bool{
		Caught: true, Blunt: true, Survived: false, WrongInvariant: false, NotApplying: false, NotBuilding: false,
		NotVetting: false, Unsound: false, "": false,
	} {
		require.Equal(t, want, Result{Verdict: verdict}.Good(), verdict)
	}
}
