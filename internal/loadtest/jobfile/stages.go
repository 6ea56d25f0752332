package jobfile

import (
	"errors"
	"fmt"
	"hash/fnv"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/internal/base/yamlfile"
)

// stages are the stages of a plan whose rate changes.
type stages load.Plan

// users are the users of a closed plan, in which each user waits for its responses: one number, or stages.
type users load.Plan

// arrivals is how requests are spread over time: evenly, or at random.
type arrivals load.Plan

// stage is a stage as it is written, before all stages are converted to a common unit of time.
type stage struct {
	from, to load.Rate
	takes    time.Duration
}

const (
	stageForm = "must be a rate and a time, like 0..100/s:30s for a ramp or 100/s:1m for a constant rate"
	usersForm = "must be a number, like 20, or numbers with a time, like 0..20:30s"
)

// level parses what a stage changes: a rate, or a number of users, which is returned as if it were a rate.
type level func(text string) (load.Rate, error)

func parseUsers(text string) (load.Rate, error) {
	n, err := parseNumber(strings.TrimSpace(strings.TrimSuffix(strings.TrimSuffix(text, "users"), "user")))
	if err != nil {
		return load.Rate{}, errors.New(usersForm)
	}
	return load.PerSecond(uint64(n)), nil
}

// parseStage parses "0..100/s:30s", "100/s:1m" and "0/s..100/s for 30s". form is the error for any other syntax.
func parseStage(text string, parse level, form string) (s stage, err error) {
	text = strings.TrimSpace(text)
	rates, takes := text, ""
	if colon := strings.LastIndexByte(text, ':'); colon >= 0 {
		rates, takes = text[:colon], text[colon+1:]
	} else if before, after, found := strings.Cut(text, " for "); found {
		rates, takes = before, after
	}
	if takes == "" {
		return s, errors.New(form)
	}
	if s.takes, err = parseDuration(strings.TrimSpace(takes)); err != nil {
		if _, swapped := parseDuration(strings.TrimSpace(rates)); swapped == nil {
			return s, errors.New(form) // k6 writes the time first
		}
		return s, err
	}
	from, to, isRamp := strings.Cut(rates, "..")
	if !isRamp {
		to = from
	}
	from, to = strings.TrimSpace(from), strings.TrimSpace(to)
	if s.to, err = parse(to); err != nil {
		return s, err
	}
	if plainNumber.MatchString(from) { // In "0..100/s", both ends have the same unit.
		from += strings.TrimLeft(to, "0123456789._ ")
	}
	s.from, err = parse(from)
	return s, err
}

// stages reads stages in one of three forms: a list, one text with commas as in the flag, or a mapping of rates to
// durations, which is how YAML parses "0..100/s: 30s".
func (r *reader) stages(path string, n yamlfile.Node, parse level, form string) (all []stage, err error) {
	add := func(n yamlfile.Node, text string) error {
		s, err := parseStage(text, parse, form)
		if err != nil {
			return n.Errorf(fmt.Sprintf("%s[%d]", path, len(all)), "%q: %v", strings.TrimSpace(text), err)
		}
		all = append(all, s)
		return nil
	}
	items, isList := n.Items()
	if !isList {
		items = []yamlfile.Node{n}
	}
	for _, item := range items {
		if text, isText := item.Text(); isText {
			for part := range strings.SplitSeq(text, ",") {
				if err := add(item, part); err != nil {
					return nil, err
				}
			}
			continue
		}
		if !item.IsMapping() {
			return nil, item.Errorf(path, "%s", form)
		}
		pairs, err := item.Pairs()
		if err != nil {
			return nil, withPath(path, err)
		}
		if slices.ContainsFunc(pairs, func(p yamlfile.Pair) bool { return p.Key == "target" }) {
			before := load.PerSecond(0)
			if len(all) > 0 {
				before = all[len(all)-1].to
			}
			s, err := r.target(fmt.Sprintf("%s[%d]", path, len(all)), item, pairs, before, parse)
			if err != nil {
				return nil, err
			}
			all = append(all, s)
			continue
		}
		for _, p := range pairs {
			takes, _ := p.Value.Text()
			if err := add(p.KeyAt, p.Key+":"+takes); err != nil {
				return nil, err
			}
		}
	}
	return all, nil
}

// users reads the users of a closed plan. A single number of users lasts for the workflow's duration: see checkPlan.
func (r *reader) users(path string, n yamlfile.Node, to *users) error {
	plan := load.Plan{Closed: true, Pause: to.Pause, Spread: to.Spread, Iterations: to.Iterations}
	if text, isText := n.Text(); isText && !strings.ContainsAny(text, ":,") && !strings.Contains(text, " for ") {
		number, err := parseUsers(text)
		if err != nil {
			return n.Errorf(path, "%q: %v", text, err)
		}
		plan.Stages, plan.Duration = []load.Stage{{From: number.Count, To: number.Count}}, to.Duration
		*to = users(plan)
		return nil
	}
	all, err := r.stages(path, n, parseUsers, usersForm)
	for _, s := range all {
		plan.Stages = append(plan.Stages, load.Stage{From: s.from.Count, To: s.to.Count, For: s.takes})
		plan.Duration += s.takes
	}
	*to = users(plan)
	return err
}

// target reads a stage in the syntax of k6, {target: 100/s, duration: 30s}, which is a ramp from the previous rate.
func (r *reader) target(
	path string, n yamlfile.Node, pairs []yamlfile.Pair, before load.Rate, parse level,
) (s stage, err error) {
	s.from = before
	for _, p := range pairs {
		switch p.Key {
		case "target":
			text, _ := p.Value.Text()
			if s.to, err = parse(text); err != nil {
				err = p.Value.Errorf(join(path, p.Key), "%q: %v", text, err)
			}
		case "duration":
			err = r.set(join(path, p.Key), p.Value, &s.takes)
		default:
			err = p.KeyAt.Errorf(join(path, p.Key), "unknown key: must be target or duration")
		}
		if err != nil {
			return s, err
		}
	}
	if !r.has(join(path, "duration")) {
		return s, n.Errorf(path, "has no duration: write {target: 100/s, duration: 30s}")
	}
	return s, nil
}

// unifyStageUnits gives the stages a common unit of time, so that their counts are whole numbers.
func (r *reader) unifyStageUnits(path string, n yamlfile.Node, all []stage, to *stages) error {
	per := uint64(time.Second)
	for i, s := range all {
		for _, rate := range []load.Rate{s.from, s.to} {
			if rate.Count == 0 {
				continue
			}
			unit := uint64(rate.Per) / greatestDivisor(uint64(rate.Per), rate.Count)
			per = per / greatestDivisor(per, unit) * unit
			if per > uint64(24*time.Hour) {
				return n.Errorf(fmt.Sprintf("%s[%d]", path, i), "%v: has no common unit with the rates before: "+
					"write all of them per second, minute or hour", rate)
			}
		}
	}
	scaled := make([]load.Stage, len(all))
	for i, s := range all {
		for _, c := range []struct {
			rate load.Rate
			to   *uint64
		}{{s.from, &scaled[i].From}, {s.to, &scaled[i].To}} {
			if c.rate.Count == 0 {
				continue
			}
			divisor := greatestDivisor(uint64(c.rate.Per), c.rate.Count)
			count, times := c.rate.Count/divisor, per/(uint64(c.rate.Per)/divisor)
			if count > math.MaxUint64/times {
				count, times = math.MaxUint64, 1 // overflow: validation refuses this count
			}
			*c.to = count * times
		}
		scaled[i].For = s.takes
	}
	plan := load.WithStages(time.Duration(per), scaled...)
	// Keep the values of the keys that may have been read before the stages.
	plan.Seed, plan.Pause, plan.Spread, plan.Iterations = to.Seed, to.Pause, to.Spread, to.Iterations
	*to = stages(plan)
	return nil
}

func greatestDivisor(a, b uint64) uint64 {
	for b > 0 {
		a, b = b, a%b
	}
	return a
}

// iterationsTime is how long users have for their iterations, unless the workflow has a duration.
const iterationsTime = 10 * time.Minute

// checkPlan refuses a workflow that lacks a load or a duration, or that specifies either in two ways. It also completes
// the plan for a constant number of users.
func (r *reader) checkPlan(at string, n yamlfile.Node, w *workflow) error {
	if path := join(at, "users"); r.has(path) {
		for _, name := range []string{"rate", "stages", "arrivals"} {
			if other := join(at, name); r.has(other) {
				return r.nodes[other].Errorf(other, "leave it out: users wait for their responses")
			}
		}
		path := join(at, "duration")
		switch constant := len(w.Plan.Stages) == 1 && w.Plan.Stages[0].For == 0; {
		case constant && !r.has(path) && w.Plan.Iterations > 0:
			w.Plan.Duration, w.Plan.Stages[0].For = iterationsTime, iterationsTime
		case constant && !r.has(path):
			return n.Errorf(path, "missing: write duration: 30s")
		case constant:
			w.Plan.Stages[0].For = w.Plan.Duration
		case r.has(path):
			return r.nodes[path].Errorf(path, "leave it out: the users have their own times")
		}
		return nil
	}
	hasStages := r.has(join(at, "stages"))
	for _, k := range []struct{ name, example string }{{"rate", "100/s"}, {"duration", "30s"}} {
		path := join(at, k.name)
		switch {
		case hasStages && r.has(path):
			return r.nodes[path].Errorf(path, "leave it out: stages have their own rates and times")
		case !hasStages && !r.has(path):
			return n.Errorf(path, "missing: write %s: %s", k.name, k.example)
		}
	}
	return nil
}

func (a *arrivals) parse(text string) error {
	switch strings.ToLower(text) {
	case "even":
		a.Seed = 0
	case "poisson", "random":
		a.Seed = 1 // replaced by seedOf once the job's and workflow's names are known
	default:
		return errors.New("must be even or poisson")
	}
	return nil
}

// seedOf returns the seed of a workflow's random arrivals. It depends only on the names, so that two runs of a job
// file have the same load, and two workflows have different arrivals.
func seedOf(job, workflow string) uint64 {
	sum := fnv.New64a()
	_, _ = fmt.Fprintf(sum, "%q %q", job, workflow)
	return max(sum.Sum64(), 1)
}
