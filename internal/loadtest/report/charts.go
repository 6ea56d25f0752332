package report

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/internal/loadtest/series"
)

// section is a group of charts with a heading.
type section struct {
	Title  string
	Charts []chart
}

// sectionsOf returns all charts of a job.
func sectionsOf(d *results.Document) []section {
	s := d.Series
	if s == nil || len(s.Points) == 0 {
		return nil
	}
	out := []section{{"Over time", []chart{rateChart(d), latencyChart(d), errorChart(s), delayChart(d)}}}
	for _, group := range []struct {
		title string
		lines []series.Line
	}{{"By workflow", s.Workflows}, {"By step", stepLines(s)}, {"By datacenter", s.Datacenters}} {
		if len(group.lines) > 1 {
			out = append(out, section{group.title, groupCharts(d, group.lines)})
		}
	}
	return out
}

// stepLines returns the lines of the steps, with the names of their workflows if there are several.
func stepLines(s *series.Series) []series.Line {
	lines := slices.Clone(s.Steps)
	if len(s.Workflows) > 1 {
		for i := range lines {
			lines[i].Name = lines[i].Workflow + ": " + lines[i].Name
		}
	}
	return lines
}

// shownPoints returns how many of the points a chart shows. A last one that is less than half of a step is left out: a
// few requests in a few milliseconds would look like a peak, or like a dip.
func shownPoints(s *series.Series) int {
	n := len(s.Points)
	if n > 1 && s.LengthMS-float64(n-1)*s.StepMS < s.StepMS/2 {
		n--
	}
	return n
}

// width returns the length of the shown points, in steps.
func width(s *series.Series) float64 {
	return min(float64(shownPoints(s)), max(s.LengthMS/s.StepMS, 0.01))
}

// rates returns a rate for each shown point.
func rates(s *series.Series, points []series.Point, count func(*series.Point) uint64) []float64 {
	out := make([]float64, shownPoints(s))
	for i := range out {
		out[i] = s.Rate(i, count(&points[i]))
	}
	return out
}

// times returns a time in milliseconds for each shown point.
func times(s *series.Series, points []series.Point, of func(*series.Point) *float64) []float64 {
	out := make([]float64, shownPoints(s))
	for i := range out {
		out[i] = math.NaN()
		if v := of(&points[i]); v != nil {
			out[i] = *v
		}
	}
	return out
}

func sent(p *series.Point) uint64     { return p.SentOrEnded() }
func answered(p *series.Point) uint64 { return p.OK + p.Failed }
func errored(p *series.Point) uint64  { return p.Failed + p.Unknown }
func notSent(p *series.Point) uint64  { return p.NotSent }
func p99(p *series.Point) *float64    { return p.P99 }

// total sums a count over all points.
func total(points []series.Point, count func(*series.Point) uint64) (sum uint64) {
	for i := range points {
		sum += count(&points[i])
	}
	return sum
}

func rateChart(d *results.Document) chart {
	s := d.Series
	c := chart{Title: "Requests per second", Lines: []line{{
		Name: "responses", Class: "c2", values: rates(s, s.Points, answered), Rest: "avg " + number(d.Throughput),
	}}}
	if d.Throughput == 0 {
		c.Lines[0].Rest = "avg " + mean(d, total(s.Points, answered))
	}
	if s.KnowsSent() {
		c.Lines = slices.Insert(c.Lines, 0, line{
			Name: "sent", Class: "c1", filled: true, values: rates(s, s.Points, sent),
			Rest: "avg " + mean(d, total(s.Points, sent)),
		})
	}
	if s.Points[0].Planned != nil {
		c.Lines = append(c.Lines, line{
			Name: "planned", Class: "plan", values: plannedRates(s), Rest: "avg " + mean(d, total(s.Points, planned)),
		})
	}
	c.draw(width(s), perSecond())
	return c
}

func planned(p *series.Point) uint64 {
	if p.Planned == nil {
		return 0
	}
	return *p.Planned
}

// plannedRates returns the planned rates until the plan ends. It usually ends within a point, which has fewer requests
// than the one before, but not a lower rate: that point is left out.
func plannedRates(s *series.Series) []float64 {
	values := rates(s, s.Points, planned)
	end := len(values)
	for end > 0 && values[end-1] == 0 {
		end--
	}
	if end > 1 && values[end-1] < 0.9*values[end-2] {
		end--
	}
	for i := end; i < len(values); i++ {
		values[i] = math.NaN()
	}
	return values
}

// mean returns n requests as an average rate while load was due. The wait for the last responses does not count.
func mean(d *results.Document, n uint64) string {
	length := d.Series.LengthMS / 1000
	if d.Rate > 0 && d.Complete {
		length = float64(d.Requests) / d.Rate
	} else if d.Rate > 0 { // the totals of an incomplete result may be newer than its points
		length = float64(total(d.Series.Points, sent)) / d.Rate
	}
	if length <= 0 {
		return ""
	}
	return number(float64(n) / length)
}

func latencyChart(d *results.Document) chart {
	s, q := d.Series, &d.Latency
	c := chart{Title: "Response time", Lines: []line{
		{Name: "p99", Class: "q3", Rest: orDash(q.P99), values: times(s, s.Points, p99)},
		{
			Name: "p90", Class: "q2", Rest: orDash(q.P90),
			values: times(s, s.Points, func(p *series.Point) *float64 { return p.P90 }),
		},
		{
			Name: "p50", Class: "q1", Rest: orDash(q.P50),
			values: times(s, s.Points, func(p *series.Point) *float64 { return p.P50 }),
		},
	}}
	if q.Count == 0 {
		c.Empty = "Nothing was measured."
	}
	c.draw(width(s), milliseconds())
	return c
}

func delayChart(d *results.Document) chart {
	s, q := d.Series, &d.SendLag
	c := chart{Title: "Generator delay", Note: "how late requests were sent", Lines: []line{
		{
			Name: "p99", Class: "q3", Rest: orDash(q.P99),
			values: times(s, s.Points, func(p *series.Point) *float64 { return p.DelayP99 }),
		},
		{
			Name: "p50", Class: "q1", Rest: orDash(q.P50),
			values: times(s, s.Points, func(p *series.Point) *float64 { return p.DelayP50 }),
		},
	}}
	if q.Count == 0 {
		c.Empty = "Nothing was measured."
	}
	c.draw(width(s), milliseconds())
	return c
}

// errorChart has a line for each of the most frequent causes.
func errorChart(s *series.Series) chart {
	c := chart{Title: "Errors per second"}
	sums := map[string]uint64{}
	for i := range s.Points {
		for cause, n := range s.Points[i].Errors {
			sums[cause] += n
		}
	}
	causes := slices.SortedFunc(maps.Keys(sums), func(a, b string) int {
		return cmp.Or(cmp.Compare(sums[b], sums[a]), cmp.Compare(a, b))
	})
	if len(causes) == 0 && total(s.Points, errored) > 0 {
		c.Lines = append(c.Lines, line{
			Name: "failed or without a response", Class: "e1", values: rates(s, s.Points, errored),
			Rest: "total " + grouped(total(s.Points, errored)),
		})
	}
	const separate = maxLines - 3
	for i, cause := range causes[:min(len(causes), separate)] {
		c.Lines = append(c.Lines, line{
			Name: cause, Class: fmt.Sprintf("e%d", i+1), Rest: "total " + grouped(sums[cause]),
			values: rates(s, s.Points, func(p *series.Point) uint64 { return p.Errors[cause] }),
		})
	}
	if len(causes) > separate {
		others := func(p *series.Point) (n uint64) {
			for _, cause := range causes[separate:] {
				n += p.Errors[cause]
			}
			return n
		}
		c.Lines = append(c.Lines, line{
			Name: fmt.Sprintf("%d other causes", len(causes)-separate), Class: "e6",
			values: rates(s, s.Points, others), Rest: "total " + grouped(total(s.Points, others)),
		})
	}
	if n := total(s.Points, notSent); n > 0 {
		c.Lines = append(c.Lines, line{
			Name: "not sent", Class: "plan", values: rates(s, s.Points, notSent), Rest: "total " + grouped(n),
		})
	}
	if len(c.Lines) == 0 {
		c.Empty = "No errors."
	}
	c.draw(width(s), perSecond())
	return c
}

// groupCharts compares workflows, or datacenters: those with the most requests.
func groupCharts(d *results.Document, lines []series.Line) []chart {
	s := d.Series
	sorted := slices.SortedStableFunc(slices.Values(lines), func(a, b series.Line) int {
		return cmp.Compare(total(b.Points, sent), total(a.Points, sent))
	})
	note := ""
	if len(sorted) > maxLines {
		note = fmt.Sprintf("the %d with the most requests, of %d", maxLines, len(sorted))
		sorted = sorted[:maxLines]
	}
	out := []chart{
		{Title: "Requests per second", Note: note}, {Title: "Response time, p99", Note: note},
		{Title: "Errors per second", Note: note},
		{Title: "Generator delay, p99", Note: note},
	}
	failures, hasDelay := uint64(0), false
	for i, l := range sorted {
		class := fmt.Sprintf("c%d", i+1)
		n := total(l.Points, errored)
		failures += n
		delay := func(p *series.Point) *float64 { return p.DelayP99 }
		hasDelay = hasDelay || slices.ContainsFunc(l.Points, func(p series.Point) bool { return p.DelayP99 != nil })
		for j, part := range []line{
			{values: rates(s, l.Points, sent), Rest: "avg " + mean(d, total(l.Points, sent))},
			{values: times(s, l.Points, p99)},
			{values: rates(s, l.Points, errored), Rest: "total " + grouped(n)},
			{values: times(s, l.Points, delay)},
		} {
			part.Name, part.Class = l.Name, class
			out[j].Lines = append(out[j].Lines, part)
		}
	}
	if !hasDelay {
		out = out[:3]
	}
	if failures == 0 {
		out = slices.Delete(out, 2, 3)
	}
	for i := range out {
		if out[i].Lines[0].Rest != "" {
			out[i].draw(width(s), perSecond())
		} else {
			out[i].draw(width(s), milliseconds())
		}
	}
	return out
}

// pointTimes returns when each shown point begins, separated by |.
func pointTimes(s *series.Series) (out []string) {
	for i := range shownPoints(s) {
		at := time.Duration(float64(i) * s.StepMS * float64(time.Millisecond))
		out = append(out, shortTime(at.Round(10*time.Millisecond)))
	}
	return out
}
