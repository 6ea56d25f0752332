package plan

import (
	"maps"
	"math"
	"math/rand/v2"
	"slices"
)

// Vary returns a valid plan that differs from p by one to three changes. The new plan has no expectations of its own,
// so only the general rules of package oracle judge its run. Most bugs need several coincidences, so small variations
// of a handwritten plan reveal more than plans that are drawn anew.
func (p *Plan) Vary(r *rand.Rand) Plan {
	changes := []func(*Plan, *rand.Rand){
		moveFault, moveFault, replaceFault, addFault, addFault, addEpisode, addEpisode, addThreshold, addAction,
		changeLoad, changeRequests, changeRequests, changeSetting,
	}
	original := *p
	original.Name, original.Expect = p.Name+", varied", nil
	for {
		v := original
		v.Workflows, v.Thresholds = slices.Clone(p.Workflows), slices.Clone(p.Thresholds)
		v.Episodes, v.Actions, v.Faults = slices.Clone(p.Episodes), slices.Clone(p.Actions), slices.Clone(p.Faults)
		for range 1 + r.IntN(3) {
			pick(r, changes...)(&v, r)
		}
		if v.Validate() == nil && v.String() != original.String() {
			return v
		}
	}
}

func pick[T any](r *rand.Rand, of ...T) T { return of[r.IntN(len(of))] }

// moment returns a time, in seconds, close to the beginning or the end of something in the plan.
func (p *Plan) moment(r *rand.Rand) float64 {
	moments := []float64{0, p.Workflows[0].Lasts, p.Workflows[0].Lasts * r.Float64()}
	for _, a := range p.Actions {
		moments = append(moments, a.At, a.At)
	}
	for _, e := range p.Episodes {
		moments = append(moments, e.From)
	}
	for _, f := range p.Faults {
		moments = append(moments, f.At, f.At+min(f.Lasts, 20))
	}
	return max(math.Round(100*(pick(r, moments...)+5*r.Float64()-3.5))/100, 0)
}

// outageLength returns a length on either side of the default timeouts.
func outageLength(r *rand.Rand) float64 { return pick(r, 0.5, 2, 4, 7, 9, 14, 20, 35, 70) }

func moveFault(p *Plan, r *rand.Rand) {
	if len(p.Faults) == 0 {
		return
	}
	if f := &p.Faults[r.IntN(len(p.Faults))]; r.IntN(2) == 0 {
		f.At = p.moment(r)
	} else {
		f.Lasts = outageLength(r)
	}
}

func replaceFault(p *Plan, r *rand.Rand) {
	if len(p.Faults) > 0 {
		i := r.IntN(len(p.Faults))
		f := p.drawFault(p.Faults[i].Node, r)
		f.At = p.Faults[i].At
		p.Faults[i] = f
	}
}

func addFault(p *Plan, r *rand.Rand) {
	p.Faults = append(p.Faults, p.drawFault(pick(r, p.Nodes()...), r))
}

func (p *Plan) drawFault(node string, r *rand.Rand) Fault {
	f := Fault{Kind: pick(r, faultsOf(RoleOf(node))...), Node: node, At: p.moment(r), Lasts: outageLength(r)}
	if f.Kind == Clock || f.Kind == PowerCut && r.IntN(2) == 0 {
		f.Ahead = pick(r, -300, -20, -3, 3, 20, 300.0) // the error of the node's wall clock, in seconds
	}
	return f
}

func addEpisode(p *Plan, r *rand.Rand) {
	p.Episodes = append(p.Episodes, Episode{
		Target: pick(r, Slow, Slow, Fails, Busy, Garbles, Moves, Hangs, Drops), From: pick(r, 0, p.moment(r)),
		Lasts: pick(r, 0, 1, 4, 10.0), Workflow: pick(r, "", NameOf(r.IntN(len(p.Workflows)))),
	})
}

func addThreshold(p *Plan, r *rand.Rand) {
	if p.FindRate {
		return
	}
	i := r.IntN(len(p.Workflows))
	w, name := p.Workflows[i], NameOf(i)
	t := pick(r,
		Threshold{Figure: "error_rate", Limit: pick(r, 1, 10.0)}, Threshold{Figure: "errors", Limit: pick(r, 1, 10.0)},
		Threshold{Figure: pick(r, "p50", "p95", "max"), Limit: 400}, Threshold{Figure: "avg", Limit: 150},
		Threshold{Figure: "rate", Workflow: name, Limit: float64(w.Rate) * pick(r, 0.5, 0.75, 1.25)})
	switch part := r.IntN(4); {
	case t.Figure == "rate":
	case part == 0 && w.Requests() > 1:
		t.Step = name + "2"
	case part == 1:
		t.Workflow = name
	case part == 2 && !p.Local:
		t.Datacenter = pick(r, p.Datacenters()...)
	}
	t.Abort = t.Figure != "rate" && r.IntN(4) == 0
	p.Thresholds = append(p.Thresholds, t)
}

func addAction(p *Plan, r *rand.Rand) {
	at := p.moment(r)
	p.Actions = pick(r,
		[]Action{{Do: Interrupt, At: at}}, []Action{{Do: Cancel, At: at}}, []Action{{Do: Pause, At: at}},
		[]Action{{Do: Pause, At: at}, {Do: Resume, At: at + pick(r, 4, 12.0)}},
		[]Action{{Do: SetRate, At: at, Rate: pick(r, 2, 12)}})
}

func changeLoad(p *Plan, r *rand.Rand) {
	switch w := &p.Workflows[r.IntN(len(p.Workflows))]; {
	case w.Iterations > 0 || w.Connections > 0:
	case r.IntN(2) == 0 && !w.Function && !p.Has(func(w Workflow) bool { return w.NeedsValue }):
		w.Steps = pick(r, []float64{0.3, 0}, []float64{2, 0}, []float64{0, 1}) // the pause after each step
	case p.FindRate:
	case w.Rate > 0:
		w.Rate, w.Users, w.Pause = 0, 4, 0.7
	default:
		w.Rate, w.Users, w.Pause = 4, 0, 0
	}
}

// changeRequests changes a setting of a workflow's requests. It also adds an episode, a period in which the target
// misbehaves, so that the setting may matter.
func changeRequests(p *Plan, r *rand.Rand) {
	switch w := &p.Workflows[r.IntN(len(p.Workflows))]; r.IntN(4) {
	case 0:
		w.Retries = pick(r, 1, 2)
	case 1:
		w.Redirects = 1
	default:
		w.Check = pick(r, slices.Sorted(maps.Keys(checks()))...)
	}
	addEpisode(p, r)
}

func changeSetting(p *Plan, r *rand.Rand) {
	switch setting := r.IntN(3); {
	case setting == 0 && !p.FindRate:
		p.WarmUp = pick(r, 0, 6.0)
	case p.Local:
	case setting == 1:
		p.Standby = !p.Standby
	default:
		p.Degrade = !p.Degrade // with Degrade, no other worker takes over lost load
	}
}
