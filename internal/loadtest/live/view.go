package live

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/loadtest/outcome"
	"github.com/windtunnel/windtunnel/internal/loadtest/series"
)

// View is the state of a job at one time.
type View struct {
	Name    string
	Status  protocol.JobStatus
	Elapsed time.Duration  // time since the job was accepted
	Series  *series.Series // nil before the first measurement
	Silence time.Duration  // how long the gate has not responded
}

// Sizes of the view. A smaller terminal shows less.
const (
	minWidth  = 44
	maxWidth  = 110
	plotRows  = 6
	labelSize = 8 // width of the axis labels, and of the names of one-row plots
)

// Lines returns what a terminal of this size shows: at most height-1 lines, so that nothing scrolls.
func (v *View) Lines(width, height int, colour bool) []string {
	width = min(width-1, maxWidth)
	lines := []string{v.headline(width)}
	if width >= minWidth && height > 4 {
		lines = []string{"", lines[0], v.progress(width)}
	}
	if len(lines) > 1 && v.Series != nil {
		points := v.finished()
		for _, part := range [][]string{
			v.rates(points, width), v.responseTimes(points, width), v.table("workflow", v.Series.Workflows, width),
			v.table("step", v.Series.Steps, width),
			v.table("datacenter", v.Series.Datacenters, width),
		} {
			if len(part) > 0 && len(lines)+1+len(part) < height {
				lines = append(append(lines, ""), part...)
			}
		}
	}
	for i, line := range lines {
		if !colour {
			line = withoutColours(line)
		}
		lines[i] = line
	}
	return lines[:max(1, min(len(lines), height-1))]
}

// headline names the job, its state and its time.
func (v *View) headline(width int) string {
	state, colour := strings.ToLower(v.Status.State.String()), cyan
	if outcome.Paused(v.Status) {
		state, colour = "paused", yellow
	}
	if v.Status.Place > 0 {
		state += fmt.Sprintf(", place %d in the queue", v.Status.Place)
	}
	if v.Status.State == protocol.JobUnknown {
		state = "waiting for the gate"
	}
	if v.Silence >= silent {
		state, colour = fmt.Sprintf("no response from the gate for %v", v.Silence.Round(time.Second)), yellow
	}
	end := fmt.Sprintf("%s  %v", state, v.Elapsed.Round(time.Second))
	if displayWidth(end)+4 > width {
		return paint(colour, safeText(end, width))
	}
	name := safeText(v.Name, width-displayWidth(end)-2)
	return paint(bold, name) + "  " + paint(colour, end)
}

// silent is how long a gate may be silent before the view says so. If a gate has nothing to report, a client polls it
// every 5 s.
const silent = 7 * time.Second

// progress returns a bar that shows how many of the planned requests have ended.
func (v *View) progress(width int) string {
	t, _, planned := v.Status.InRequests()
	if v.Status.State == protocol.JobUnknown {
		return ""
	}
	if outcome.Paused(v.Status) { // nothing more is planned, but the job is not at its end
		return safeText(fmt.Sprintf("%d requests sent before the pause", t.Sent()), width)
	}
	if planned == 0 { // not known in a closed model
		return safeText(outcome.Sent(v.Status)+" requests sent; how many there will be depends on the responses", width)
	}
	done := t.Sent() + t.NotSentTotal()
	share := float64(done) / float64(max(1, planned))
	note := fmt.Sprintf("  %.0f %%  %s", 100*min(share, 1), outcome.Sent(v.Status))
	size := width - displayWidth(note)
	filled := min(int(share*float64(size)+0.5), size)
	return paint(cyan, strings.Repeat("█", filled)) + paint(faint, strings.Repeat("░", size-filled)) + note
}

// finished returns the points that no longer grow: all but the newest.
func (v *View) finished() []series.Point {
	points := v.Series.Points
	if len(points) > 1 {
		points = points[:len(points)-1]
	}
	return points
}

// rates shows the sent requests, the responses and the errors over time, in one row each.
func (v *View) rates(points []series.Point, width int) []string {
	if len(points) == 0 {
		return nil
	}
	sent, answered, errors := make([]float64, len(points)), make([]float64, len(points)), make([]float64, len(points))
	highest := 0.0
	for i := range points {
		p := &points[i]
		sent[i], answered[i] = v.Series.Rate(i, p.SentOrEnded()), v.Series.Rate(i, p.Answered)
		errors[i] = v.Series.Rate(i, p.Failed+p.Unknown+p.NotSent)
		highest = max(highest, sent[i], answered[i], errors[i])
		if p.Planned != nil {
			highest = max(highest, v.Series.Rate(i, *p.Planned))
		}
	}
	last := len(points) - 1
	rate := fmt.Sprintf("%.0f/s", sent[last])
	if planned := points[last].Planned; planned != nil {
		rate += fmt.Sprintf(" of %.0f/s planned", v.Series.Rate(last, *planned))
	}
	t, _, _ := v.Status.InRequests()
	problems, colour := "none", green
	if bad := t.Errors() + t.NotSentTotal(); bad > 0 {
		problems, colour = outcome.Errors(v.Status), red
	}
	size := min(max(10, width-labelSize-32), width-labelSize-10)
	var causes []string
	if displayWidth(problems) > width-labelSize-size-2 { // the problems need a line of their own
		causes = []string{padded("", labelSize) + paint(colour, safeText(problems, width-labelSize))}
		problems = fmt.Sprint(t.Errors() + t.NotSentTotal())
	}
	return append([]string{
		padded("sent", labelSize) + paint(cyan, bars(sent, highest, size)) + "  " + rate,
		padded("replies", labelSize) + paint(cyan, bars(answered, highest, size)) +
			fmt.Sprintf("  %.0f/s", answered[last]),
		padded("errors", labelSize) + paint(red, bars(errors, highest, size)) + "  " + paint(colour, problems),
	}, causes...)
}

// bars returns the newest values as a row of bars, padded to size columns. A value that is not zero is visible.
func bars(values []float64, highest float64, size int) string {
	levels := []rune(" ▁▂▃▄▅▆▇█")
	values = values[max(0, len(values)-size):]
	var out strings.Builder
	for _, v := range values {
		level := 0
		if v > 0 {
			level = min(max(1, int(v/highest*8+0.5)), 8)
		}
		out.WriteRune(levels[level])
	}
	return out.String() + strings.Repeat(" ", size-len(values))
}

// responseTimes is a plot of p50, p90 and p99 over time, with a logarithmic scale.
func (v *View) responseTimes(points []series.Point, width int) []string {
	size := max(10, width-labelSize-32)
	points = points[max(0, len(points)-size):]
	low, high := math.Inf(1), 0.0
	var newest *series.Point
	for i := range points {
		if p := &points[i]; p.P50 != nil && p.P90 != nil && p.P99 != nil {
			newest = p
			low, high = min(low, *p.P50), max(high, *p.P99)
		}
	}
	if newest == nil {
		return nil
	}
	low, high = max(low*0.8, 0.001), max(high, low*2)
	level := func(ms float64) float64 { // from the lower edge, in rows
		return plotRows * math.Log(max(ms, low)/low) / math.Log(high/low)
	}
	notes := []string{"response time now", "", "░ p99  " + duration(*newest.P99), "▒ p90  " + duration(*newest.P90),
		"█ p50  " + duration(*newest.P50), ""}
	if newest.DelayP99 != nil {
		notes[5] = "generator delay  " + duration(*newest.DelayP99)
	}
	lines := make([]string, plotRows)
	for row := range lines {
		from := float64(plotRows - 1 - row)
		var out strings.Builder
		for i := range points {
			out.WriteRune(shade(&points[i], from+0.5, level))
		}
		label := duration(low * math.Pow(high/low, (from+0.5)/plotRows))
		lines[row] = paint(faint, padded(leftPadded(label, labelSize-2), labelSize)) +
			paint(cyan, padded(out.String(), size)) + "  " + notes[row]
	}
	return lines
}

// shade returns the character of a point at a height.
func shade(p *series.Point, at float64, level func(float64) float64) rune {
	if p.P50 == nil || p.P90 == nil || p.P99 == nil {
		return ' '
	}
	switch {
	case level(*p.P50) >= at:
		return '█'
	case level(*p.P90) >= at:
		return '▒'
	case level(*p.P99) >= at:
		return '░'
	}
	return ' '
}

// table returns a table with a row for each workflow, step or datacenter, if there are several.
func (v *View) table(title string, lines []series.Line, width int) []string {
	if len(lines) < 2 {
		return nil
	}
	const figures = 42 // the width of the four columns of numbers
	room := width - figures
	if room < 8 {
		return nil
	}
	name := 8
	for _, l := range lines {
		name = max(name, min(displayWidth(safeText(l.Name, room)), room))
	}
	out := []string{paint(faint, padded(title, max(name, len(title)))+fmt.Sprintf("%10s%10s%11s%11s", "sent", "errors",
		"p50 now", "p99 now"))}
	name = max(name, len(title))
	for _, l := range lines {
		var counts stats.Counts
		for i := range l.Points {
			counts.OK += l.Points[i].SentOrEnded()
			counts.Failed += l.Points[i].Failed + l.Points[i].Unknown
		}
		newest := slices.IndexFunc(reversed(l.Points), func(p series.Point) bool { return p.P50 != nil })
		p50, p99 := "", ""
		if newest >= 0 {
			p := l.Points[len(l.Points)-1-newest]
			p50, p99 = duration(*p.P50), duration(*p.P99)
		}
		errors := fmt.Sprintf("%10d", counts.Failed)
		if counts.Failed > 0 {
			errors = paint(red, errors)
		}
		numbers := fmt.Sprintf("%10d%s%11s%11s", counts.OK, errors, p50, p99)
		out = append(out, padded(safeText(l.Name, name), name)+numbers)
	}
	return out
}

func reversed(points []series.Point) []series.Point {
	points = slices.Clone(points)
	slices.Reverse(points)
	return points
}

func duration(ms float64) string { return outcome.Milliseconds(&ms) }
