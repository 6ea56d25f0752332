package cluster

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
)

// service is what the function that starts a service has set up in the current cluster.
type service struct {
	redis   []control.Request   // redis has the requests that have started Redis servers.
	nodes   []string            // nodes has those on which a program was started.
	ignored map[string][]string // ignored has the arguments of Ignore, by node.
	quiet   time.Duration       // quiet is the argument of QuietPeriod, or 0.
	faulted bool                // faulted says that the test has injected a fault of its own.
	// idle is the session of the stateReader between two reads, unless there was a fault since. It may be nil.
	idle *session
}

//go:norace
func (s *service) closeIdle() {
	if idle := s.idle; idle != nil {
		s.idle = nil
		idle.Close()
	}
}

// note looks at a request to the host. It takes no lock, because that would change the schedule of every test, and a
// search runs one goroutine at a time.
//
//go:norace
func (s *service) note(r control.Request) {
	switch r.Action {
	case control.Clear:
		s.closeIdle()
		*s = service{}
	case control.Start:
		if !slices.Contains(s.nodes, r.Node) {
			s.nodes = append(s.nodes, r.Node)
		}
		if r.Guest != nil && r.Guest.Kind == control.Redis {
			s.redis = append(s.redis, r)
		}
	case control.Disturb, control.Kill, control.PowerOff, control.Pause, control.Signal, control.Partition,
		control.Split, control.BreakDisk, control.CutPower:
		s.faulted = true
		s.closeIdle() // An idle session would draw faults from the service, and hold up a graceful shutdown.
	default:
	}
}

// retryTargets returns the nodes that RetrySafety disturbs, or nil for all. It spares a Redis that does not sync each
// write: the keys that a crash takes from it are no fault of the service.
func (c *Cluster) retryTargets() (targets []*Node) {
	for _, name := range c.service.nodes {
		if !slices.ContainsFunc(c.service.redis, func(r control.Request) bool {
			args := strings.Join(r.Args, " ")
			return r.Node == name &&
				(!strings.Contains(args, "--appendonly yes") || !strings.Contains(args, "--appendfsync always"))
		}) {
			targets = append(targets, &Node{c, name})
		}
	}
	if len(targets) == len(c.service.nodes) {
		return nil
	}
	return targets
}

// defaultQuietPeriod outlasts a worker that runs every ten seconds.
const defaultQuietPeriod = 12 * time.Second

// QuietPeriod sets for how long no table or key must change until SerialEquivalence and RetrySafety take them to be at
// rest. The default is 12 s. Call it in the function that starts the service, with more than the longest interval of
// its background workers. Changes of times alone, such as heartbeats, do not count.
func (c *Cluster) QuietPeriod(d time.Duration) {
	c.t.Helper()
	if d <= 0 || d > 24*time.Hour {
		c.t.Fatalf("cluster: the quiet period is %v, must be more than 0 and at most 24h", d)
	}
	c.service.quiet = d
}

// Ignore leaves tables and columns out of what SerialEquivalence and RetrySafety compare, as in
// Ignore("access_log", "users.last_seen", "*.updated_by"). A table outside the search path has its schema in front,
// and * stands for any text. Call it in the function that starts the service. A name that matches nothing fails the
// test.
func (p *Postgres) Ignore(names ...string) { p.ignore(names) }

// Ignore is Postgres.Ignore for MySQL. A table of another database than app has the name of that in front.
func (m *MySQL) Ignore(names ...string) { m.ignore(names) }

// Ignore leaves keys out of what SerialEquivalence and RetrySafety compare, as in Ignore("rate:*"), where * stands for
// any text. Call it in the function that starts the service. With "*" alone, the server is not read at all.
func (r *Redis) Ignore(keys ...string) { r.ignore(keys) }

func (n *Node) ignore(patterns []string) {
	s := n.c.service
	if s.ignored == nil {
		s.ignored = map[string][]string{}
	}
	s.ignored[n.name] = append(s.ignored[n.name], patterns...)
}

// nameFilter matches the names that were passed to Ignore.
type nameFilter struct {
	patterns []string
	compiled []*regexp.Regexp
	used     []bool
}

func newNameFilter(patterns []string) nameFilter {
	f := nameFilter{patterns: patterns, used: make([]bool, len(patterns))}
	for _, pattern := range patterns {
		expression := strings.ReplaceAll(regexp.QuoteMeta(strings.ToValidUTF8(pattern, "*")), `\*`, ".*")
		f.compiled = append(f.compiled, regexp.MustCompile("(?s)^"+expression+"$"))
	}
	return f
}

func (f nameFilter) matches(name string) (found bool) {
	for i, pattern := range f.compiled {
		if pattern.MatchString(name) {
			found, f.used[i] = true, true
		}
	}
	return found
}

// unused returns a pattern that has matched no name so far.
func (f nameFilter) unused() (pattern string, ok bool) {
	if i := slices.Index(f.used, false); i >= 0 {
		return f.patterns[i], true
	}
	return "", false
}
