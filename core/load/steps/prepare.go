package steps

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/generate"
	"github.com/windtunnel/windtunnel/core/load/http"
)

// prepared is a step that is ready to be run any number of times.
type prepared struct {
	name      string // empty for a target without steps
	target    load.Target
	request   *http.Request                // nil if the step has placeholders: fill then builds each request
	first     atomic.Pointer[http.Request] // the first request that fill has built; the template for later requests
	extractor *http.Extractor
	needed    []string // values that later steps need
}

// prepare prepares the steps of a valid target.
func prepare(t load.Target) ([]prepared, error) {
	iteration := t.Iteration
	t.Iteration = nil
	if iteration == nil || len(iteration.Steps) == 0 {
		only := []prepared{{target: t}}
		err := only[0].build()
		// The gate has already replaced the placeholders, so any remaining "${...}" is literal text.
		if iteration == nil && err == nil {
			only[0].request, err = http.NewRequest(t)
		}
		return only, err
	}
	plan := make([]prepared, len(iteration.Steps))
	for i, s := range iteration.Steps {
		plan[i] = prepared{name: s.Name, target: s.Target}
		if err := plan[i].build(); err != nil {
			return nil, err
		}
		for _, p := range s.Target.Provide {
			if iteration.NeededAfter(i, p.Name) {
				plan[i].needed = append(plan[i].needed, p.Name)
			}
		}
	}
	return plan, nil
}

func (p *prepared) build() (err error) {
	if len(p.target.Provide) > 0 {
		if p.extractor, err = http.NewExtractor(p.target.Provide); err != nil {
			return err
		}
	}
	if len(p.target.IterationPlaceholders()) == 0 {
		// turns the escape ${!name} into ${name}
		filled, _ := p.target.FillIteration(func(string) (string, bool) { return "", false })
		p.request, err = http.NewRequest(filled)
	}
	return err
}

// generated returns the expressions of an iteration, by the names of their placeholders.
func generated(t *load.Target) map[string]generate.Expression {
	found := map[string]generate.Expression{}
	for _, name := range t.UsedInIteration() {
		if t.Iteration.Generates(name) {
			found[name], _, _ = generate.Parse(name)
		}
	}
	return found
}

// fill returns the request with the values of an iteration.
func (p *prepared) fill(lookup func(name string) (load.Value, bool)) (*http.Request, error) {
	filled, missing := p.target.FillStep(lookup)
	if missing != "" {
		return nil, &load.FieldError{Field: "${" + missing + "}", Value: "no value", Want: "a value"}
	}
	if first := p.first.Load(); first != nil {
		return first.Refill(&filled)
	}
	if err := filled.ValidateFilled(); err != nil {
		return nil, err
	}
	request, err := http.NewRequest(filled)
	p.first.Store(request)
	return request, err
}

// provided passes on the first value of each name, for later workflows.
type provided struct {
	pass func(load.Value)
	mu   sync.Mutex
	seen []string
}

// newProvided returns nil if nobody wants the values.
func newProvided(a load.Assignment) *provided {
	if a.Provided == nil {
		return nil
	}
	return &provided{pass: a.Provided}
}

// add passes on what one response provides. Its values belong together, for example a token and its session, so none of
// them may come from another response that arrives at the same time.
func (p *provided) add(found []load.Value) {
	if p == nil {
		return
	}
	for _, v := range p.first(found) {
		p.pass(v)
	}
}

// first returns those values that no other response provided before.
func (p *provided) first(found []load.Value) (first []load.Value) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, v := range found {
		if !slices.Contains(p.seen, v.Name) {
			p.seen = append(p.seen, v.Name)
			first = append(first, v)
		}
	}
	return first
}
