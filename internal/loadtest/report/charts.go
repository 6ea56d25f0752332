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

// section is a group of charts with a heading. In each line of a chart, Class is the CSS class that gives the line its
// colour, and Rest is the value for the whole job, which the legend shows.
type section struct {
	Title  string
	Charts []chart
}

// sectionsOf returns all charts of a job. d must come from Document.AsMeasured, which puts in the totals without the
// warm-up (d.Measured), so that the legends agree with the figures at the top of the page.
func sectionsOf(d *results.Document) []section {
	s := d.Series
	if s == nil || len(s.Points) == 0 {
		return nil
	}
	out := []section{{"Over time", []chart{rateChart(d), latencyChart(d), errorChart(d), delayChart(d)}}}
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

// shownPoints returns how many of the points a chart shows. The last point is left out if it covers less than half of
// the series' interval: a few requests in a few milliseconds would look like a peak, or like a dip.
func shownPoints(s *series.Series) int {
	n := len(s.Points)
	if n > 1 && s.LengthMS-float64(n-1)*s.StepMS < s.StepMS/2 {
		n--
	}
	return n
}

// shownIntervals returns the length of the shown points, in intervals of the series.
func shownIntervals(s *series.Series) float64 {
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

func sent(p *series.Point) uint64    { return p.SentOrEnded() }
func errored(p *series.Point) uint64 { return p.Failed + p.Unknown }
func p99(p *series.Point) *float64   { return p.P99 }

func answered(p *series.Point) uint64 {
	if p.Answered == 0 && p.OK > 0 { // stored results of older versions lack Answered
		return p.OK + p.Failed
	}
	return p.Answered
}

// warmUpSteps returns when the warm-up ends, in intervals of the series.
func warmUpSteps(d *results.Document) float64 {
	if d.WarmUpMS == 0 {
		return 0
	}
	return (d.Series.LoadMS + d.WarmUpMS) / d.Series.StepMS // LoadMS is when the load began
}

// total sums a count over the points. If the totals leave out the warm-up, so does the sum: the point in which the
// warm-up ends counts in part.
func total(d *results.Document, points []series.Point, count func(*series.Point) uint64) (sum float64) {
	from := 0.0
	if d.Measured != nil {
		from = warmUpSteps(d)
	}
	for i := range points {
		sum += float64(float64(count(&points[i])) * min(max(float64(i+1)-from, 0), 1))
	}
	return sum
}

// occurs reports whether count is nonzero for any point, including the points of the warm-up.
func occurs(points []series.Point, count func(*series.Point) uint64) bool {
	for i := range points {
		if count(&points[i]) > 0 {
			return true
		}
	}
	return false
}

func totalText(n float64) string { return "total " + withCommas(uint64(math.Round(n))) }

func rateChart(d *results.Document) chart {
	s := d.Series
	responses, requests := number(d.Throughput), number(d.Rate)
	if d.Measured == nil {
		requests = mean(d, total(d, s.Points, sent))
		if d.Throughput == 0 {
			responses = mean(d, total(d, s.Points, answered))
		}
	}
	c := chart{Title: "Requests per second", Lines: []line{{
		Name: "responses", Class: "c2", values: rates(s, s.Points, answered), Rest: "avg " + responses,
	}}}
	if s.KnowsSent() {
		c.Lines = slices.Insert(c.Lines, 0, line{
			Name: "sent", Class: "c1", filled: true, values: rates(s, s.Points, sent), Rest: "avg " + requests,
		})
	}
	if s.Points[0].Planned != nil {
		c.Lines = append(c.Lines, line{
			Name: "planned", Class: "plan", values: plannedRates(s),
			Rest: "avg " + mean(d, total(d, s.Points, planned)),
		})
	}
	c.draw(shownIntervals(s), perSecond())
	return c
}

func planned(p *series.Point) uint64 {
	if p.Planned == nil {
		return 0
	}
	return *p.Planned
}

// plannedRates returns the planned rates until the plan ends. The plan usually ends within a point, which then has
// fewer requests than the previous point although the rate is not lower. That point is left out.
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

// mean formats n requests as an average rate over the duration of the load. The wait for the last responses does not
// count.
func mean(d *results.Document, n float64) string {
	length := d.Series.LengthMS / 1000
	if d.Rate > 0 && d.Complete {
		length = float64(d.Requests) / d.Rate
	} else if d.Rate > 0 { // the totals of an incomplete result may be newer than its points
		length = total(d, d.Series.Points, sent) / d.Rate
	}
	if length <= 0 {
		return ""
	}
	return number(n / length)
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
	c.draw(shownIntervals(s), milliseconds())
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
	c.draw(shownIntervals(s), milliseconds())
	return c
}

// errorChart has a line for each of the most frequent causes.
func errorChart(d *results.Document) chart {
	s, c := d.Series, chart{Title: "Errors per second"}
	add := func(name, class string, count func(*series.Point) uint64, sum float64) {
		l := line{Name: name, Class: class, values: rates(s, s.Points, count), Rest: totalText(sum)}
		c.Lines = append(c.Lines, l)
	}
	sums, measured := map[string]uint64{}, map[string]float64{}
	for i := range s.Points {
		for cause, n := range s.Points[i].Errors {
			sums[cause] += n
		}
	}
	for _, cause := range d.Causes {
		if cause.Outcome != "ok" {
			measured[cause.Cause] += float64(cause.Count)
		}
	}
	causes := slices.SortedFunc(maps.Keys(sums), func(a, b string) int {
		return cmp.Or(cmp.Compare(sums[b], sums[a]), cmp.Compare(a, b))
	})
	if len(causes) == 0 && occurs(s.Points, errored) {
		add("failed or without a response", "e1", errored, total(d, s.Points, errored))
	}
	const separate = maxLines - 3 // how many causes have a line of their own
	for i, cause := range causes[:min(len(causes), separate)] {
		if d.Measured == nil {
			measured[cause] = float64(sums[cause])
		}
		add(cause, fmt.Sprintf("e%d", i+1), func(p *series.Point) uint64 { return p.Errors[cause] }, measured[cause])
	}
	if len(causes) > separate {
		others := func(p *series.Point) (n uint64) {
			for _, cause := range causes[separate:] {
				n += p.Errors[cause]
			}
			return n
		}
		add(fmt.Sprintf("%d other causes", len(causes)-separate), "e6", others, total(d, s.Points, others))
	}
	if unsent := unsentWhileRunning(d); occurs(s.Points, unsent) {
		add("not sent", "plan", unsent, total(d, s.Points, unsent))
	}
	if len(c.Lines) == 0 {
		c.Empty = "No errors."
	}
	c.draw(shownIntervals(s), perSecond())
	return c
}

// unsentWhileRunning returns a function that counts a point's requests that were not sent. It leaves out the requests
// that were still planned when the job was cancelled: they are all counted in the point of the cancellation, where they
// would dwarf the errors.
func unsentWhileRunning(d *results.Document) func(*series.Point) uint64 {
	rest, points := d.NotSent["cancelled"], d.Series.Points
	cancelled := map[*series.Point]uint64{}
	for i := len(points) - 1; i >= 0 && rest > 0; i-- {
		cancelled[&points[i]] = min(points[i].NotSent, rest)
		rest -= cancelled[&points[i]]
	}
	return func(p *series.Point) uint64 { return p.NotSent - cancelled[p] }
}

// groupCharts compares the workflows, or the datacenters, that have the most requests.
func groupCharts(d *results.Document, lines []series.Line) []chart {
	s := d.Series
	sorted := slices.SortedStableFunc(slices.Values(lines), func(a, b series.Line) int {
		return cmp.Compare(total(d, b.Points, sent), total(d, a.Points, sent))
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
	hasErrors, hasDelay := false, false
	for i, l := range sorted {
		class := fmt.Sprintf("c%d", i+1)
		hasErrors = hasErrors || occurs(l.Points, errored)
		delay := func(p *series.Point) *float64 { return p.DelayP99 }
		hasDelay = hasDelay || slices.ContainsFunc(l.Points, func(p series.Point) bool { return p.DelayP99 != nil })
		for j, part := range []line{
			{values: rates(s, l.Points, sent), Rest: "avg " + mean(d, total(d, l.Points, sent))},
			{values: times(s, l.Points, p99)},
			{values: rates(s, l.Points, errored), Rest: totalText(total(d, l.Points, errored))},
			{values: times(s, l.Points, delay)},
		} {
			part.Name, part.Class = l.Name, class
			out[j].Lines = append(out[j].Lines, part)
		}
	}
	if !hasDelay {
		out = out[:3]
	}
	if !hasErrors {
		out = slices.Delete(out, 2, 3)
	}
	for i := range out {
		if out[i].Lines[0].Rest != "" {
			out[i].draw(shownIntervals(s), perSecond())
		} else {
			out[i].draw(shownIntervals(s), milliseconds())
		}
	}
	return out
}

// pointTimes returns when each shown point begins, as text.
func pointTimes(s *series.Series) (out []string) {
	for i := range shownPoints(s) {
		at := time.Duration(float64(i) * s.StepMS * float64(time.Millisecond))
		out = append(out, shortTime(at.Round(10*time.Millisecond)))
	}
	return out
}
