package mutate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
)

// QuickBases is the number of base seeds of a quick run; each starts one independent search. A quick run uses the first
// QuickBases of the seeds from which a Record was made.
const QuickBases = 3

// slowerFactor is the factor by which a mutant's median number of schedules may exceed the recorded median.
const slowerFactor = 4

// A Record holds the contents of a Markdown page written by WriteScore, by mutant ID. Mutants that a test must catch
// have an empty entry.
type Record map[string]Recorded

// Recorded has the numbers of schedules after which a mutant was found, by the strategy that determined the verdict; 0
// means never.
type Recorded struct {
	Median int   // over all base seeds
	First  []int // for the first base seeds, at most QuickBases
}

// NewRecord returns the record that a page with these results would contain.
func NewRecord(results []Result) Record {
	record := Record{}
	for _, r := range results {
		s := r.mainScore()
		first := slices.Clone(s.KilledAt[:min(QuickBases, len(s.KilledAt))])
		record[r.Mutant.ID] = Recorded{Median: s.Median(), First: first}
	}
	return record
}

// ReadRecord reads a page that WriteScore wrote.
func ReadRecord(page io.Reader) (Record, error) {
	text, err := io.ReadAll(page)
	if err != nil {
		return nil, fmt.Errorf("score: %w", err)
	}
	record := Record{}
	scoreColumn, first := -1, -1 // the columns of Recorded.Median and Recorded.First in the current table
	for number, line := range slices.Collect(strings.Lines(string(text))) {
		line, inTable := strings.CutPrefix(strings.TrimSpace(line), "| ")
		switch cells := strings.Split(strings.TrimSuffix(line, " |"), " | "); {
		case strings.HasPrefix(line, "|---"):
		case !inTable:
			scoreColumn, first = -1, -1
		case cells[0] == "mutant":
			scoreColumn, first = 2, slices.Index(cells, firstColumn)
		case scoreColumn < 0: // a table of something else
		default:
			var r Recorded
			if first > scoreColumn {
				r, err = recorded(cells, scoreColumn, first)
			}
			if err != nil {
				return nil, fmt.Errorf("score: line %d: %w", number+1, err)
			}
			record[cells[0]] = r
		}
	}
	if len(record) == 0 {
		return nil, errors.New("score: there is no table of mutants in it")
	}
	return record, nil
}

// recorded parses the cells of a mutant's row. scoreColumn and first are the columns of its Median and First.
func recorded(cells []string, scoreColumn, first int) (r Recorded, err error) {
	if len(cells) <= first {
		return r, fmt.Errorf("%d cells, want more than %d", len(cells), first)
	}
	median, _, _ := strings.Cut(cells[scoreColumn], " / ")
	if r.Median, err = parseSchedules(median); err != nil {
		return r, err
	}
	if cells[first] == "" {
		return r, nil
	}
	for text := range strings.SplitSeq(cells[first], firstSeparator) {
		at, err := parseSchedules(text)
		if err != nil {
			return r, err
		}
		r.First = append(r.First, at)
	}
	return r, nil
}

// parseSchedules parses the output of schedulesText, and "-".
func parseSchedules(text string) (int, error) {
	if strings.HasPrefix(text, ">") || text == "-" {
		return 0, nil
	}
	at, err := strconv.Atoi(strings.ReplaceAll(text, ",", ""))
	if err != nil || at < 1 {
		return 0, fmt.Errorf("schedules %q: want a number above 0", text)
	}
	return at, nil
}

// Stale returns one sentence about the mutants that the record lacks, and one about recorded mutants that do not exist.
// A mutant that an ordinary test must catch needs no record, because no number of schedules is measured for it.
func (record Record) Stale(mutants []Mutant) []string {
	var unknown, gone []string
	known := map[string]bool{}
	for _, m := range mutants {
		known[m.ID] = true
		if _, ok := record[m.ID]; !ok && m.Scenario != "" {
			unknown = append(unknown, m.ID)
		}
	}
	for id := range record {
		if !known[id] {
			gone = append(gone, id)
		}
	}
	slices.Sort(gone)
	var sentences []string
	if len(unknown) > 0 {
		sentences = append(sentences, "not measured yet: "+strings.Join(unknown, ", "))
	}
	if len(gone) > 0 {
		sentences = append(sentences, "measured, but no mutant any more: "+strings.Join(gone, ", "))
	}
	return sentences
}

// RunAgainst judges the mutants on QuickBases base seeds, and compares the results with a record. A few base
// seeds prove little: a change to the program changes all its schedules, and for one in a dozen mutants the
// median of three is four times the previous one by mere chance. So a mutant that survives, or looks slow, is
// judged again on config.Bases base seeds, which must be as many as in the record, and that result counts. Its
// verdict is Slower if the median is more than four times the recorded one. If the schedules have not changed,
// the results are the same as before, and the mutant is not judged again for being slow.
func RunAgainst(ctx context.Context, config Config, mutants []Mutant, record Record) ([]Result, error) {
	quick := config
	quick.Bases = QuickBases
	results, err := Run(ctx, quick, mutants)
	if err != nil {
		return nil, err
	}
	var repeated []Mutant
	for _, r := range results {
		if record.needsMoreSeeds(r) {
			repeated = append(repeated, r.Mutant)
		}
	}
	if len(repeated) == 0 {
		return results, nil
	}
	again, err := Run(ctx, config, repeated)
	if err != nil {
		return nil, err
	}
	for _, r := range again {
		record.compare(&r)
		at := slices.IndexFunc(results, func(before Result) bool { return before.Mutant.ID == r.Mutant.ID })
		results[at] = r
	}
	return results, nil
}

// needsMoreSeeds reports whether a result from a few base seeds is bad enough to be repeated with more.
func (record Record) needsMoreSeeds(r Result) bool {
	if len(r.Scores) == 0 {
		return false // there is only a verdict, which more base seeds do not change
	}
	before := record[r.Mutant.ID]
	unchanged := slices.Equal(before.First, r.mainScore().KilledAt)
	return !r.Good() || !unchanged && before.slower(r)
}

// compare sets the verdict of a result from many base seeds to Slower if necessary.
func (record Record) compare(r *Result) {
	before := record[r.Mutant.ID]
	if r.Good() && before.slower(*r) {
		r.Verdict = Slower
		r.Reason = fmt.Sprintf("the median over %d base seeds is %s, more than %d times the recorded %s",
			len(r.mainScore().KilledAt), schedulesText(r.mainScore().Median(), r.mainScore().Schedules),
			slowerFactor, thousands(before.Median))
	}
}

// slower reports whether the result's median is much larger than the recorded one. It returns false if no
// median was recorded.
func (before Recorded) slower(r Result) bool {
	median := r.mainScore().Median()
	return before.Median > 0 && (median == 0 || median > slowerFactor*before.Median)
}
