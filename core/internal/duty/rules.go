package duty

import (
	"context"
	"fmt"

	"github.com/windtunnel/windtunnel/core"
)

// Rules are core.Rules whose failures state what was expected and what was found. Rules are checked after every step,
// so they must be cheap: a role (a gate, manager or worker) tests the condition itself, and calls Fail only if the rule
// is broken:
//
//	if entries > bound {
//		r.Fail("an outbox keeps its bound", "%v has %d entries, expected at most %d", a, entries, bound)
//	}
type Rules struct {
	core.Rules
	clock core.Clock
}

// simulator has the additional methods of the simulator's core.Rules.
type simulator interface {
	FailRule(key, name, values string)
	DescribeLateLoop(at core.Instant) string
	Unchanged()
}

// NewRules is like core.NewRules. It returns nil in production.
func NewRules(ctx context.Context, env core.Env, wake core.Signal) *Rules {
	if rules := core.NewRules(ctx, env, wake); rules != nil {
		return &Rules{rules, env}
	}
	return nil
}

// Fail fails the run for a broken invariant. The name identifies the failure, so it must be constant. A core.Instant
// among the values is printed relative to the present time, such as "now+1.5s".
func (r *Rules) Fail(name, format string, values ...any) {
	r.makeRelative(values)
	r.Rules.(simulator).FailRule("", name, fmt.Sprintf(format, values...))
}

// FailAs is like Fail, with an explicit failure key. A rule that replaces an invariant of an earlier release passes the
// key of that invariant, so that stored failure files still replay.
func (r *Rules) FailAs(key, name, format string, values ...any) {
	r.makeRelative(values)
	r.Rules.(simulator).FailRule(key, name, fmt.Sprintf(format, values...))
}

// AssertWakesBy fails the run unless the role's main loop is awake, or its timer will wake it by the instant at (see
// core.Rules.WakesBy). The subject is what needs the timer, such as the id of a job.
func (r *Rules) AssertWakesBy(at core.Instant, name, subject string) {
	if !r.WakesBy(at) {
		s := r.Rules.(simulator)
		s.FailRule("", name, subject+": "+s.DescribeLateLoop(at))
	}
}

// Unchanged says that the running step has changed nothing that the rules of its node read, which saves their check.
func (r *Rules) Unchanged() { r.Rules.(simulator).Unchanged() }

// makeRelative replaces each instant with its distance from now, because the origin of a node's clock means nothing.
func (r *Rules) makeRelative(values []any) {
	now := r.clock.Now()
	for i, value := range values {
		switch at, is := value.(core.Instant); {
		case !is:
		case at == 0:
			values[i] = "(none)"
		case at < now:
			values[i] = "now-" + now.Sub(at).String()
		default:
			values[i] = "now+" + at.Sub(now).String()
		}
	}
}
