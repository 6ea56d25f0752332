// Package queue decides which workflows of a gate are dispatched next. Its unit is a Start: workflows of one job that
// begin together. Nothing here waits, or is safe for concurrent use.
//
// Starts that hold cores, or may hold them, come first. The other starts are ordered by priority, then by when their
// job was accepted, then by their position in the job. Among jobs of equal priority, groups of clients take turns,
// however many jobs one group submits: the first jobs of all groups come before their second jobs, beginning with the
// group that has waited longest since a start of its jobs got cores.
//
// A start cannot begin while one of its datacenters is absent or too small, or while a running job has one of its
// targets; until then it delays no other start. A start that can begin has its turn unless an earlier start that can
// begin, too, needs one of its datacenters or targets. So a start that waits for free cores is overtaken only by higher
// priorities, and once by each other group.
//
// A target belongs to a job from the start of its first workflow until the job has ended. Another job may use it at the
// same time only if both jobs allow sharing.
package queue

import (
	"cmp"
	"slices"

	"github.com/windtunnel/windtunnel/core"
)

// Queue is the starts that wait or are being dispatched, and the targets that jobs have.
type Queue struct {
	Room  func(datacenter string) Room // returns the present capacity of a datacenter
	Note  func(core.Event)             // records a fact
	Rules *Rules                       // checks the order of starts at run time; may be nil

	starts []*Start
	holds  []hold
	turn   uint64            // number of starts that got cores
	turns  map[string]uint64 // by group: the value of turn when the group last got cores
}

// Job is what the queue knows of a job. It does not change.
type Job struct {
	ID          string
	Group       string // the group of the job's owner; groups take turns in the queue
	Priority    uint32
	Order       uint64 // the job's position in the order of acceptance
	Datacenters []string
	Targets     []string // the targets of all its workflows
	ShareTarget bool
}

// Start is one or several workflows of a job that wait for their turn, or are being dispatched. They begin together.
type Start struct {
	Job        *Job
	Workflow   string // name of the first workflow
	Nth        int    // position of Workflow in the job
	Cores      uint32 // the cores that it needs at once in each of the job's datacenters
	HoldsCores bool   // some datacenter has allocated cores, so later starts cannot overtake this start
	Wake       func() // is called when its turn, or what it waits for, may have changed

	ahead     int    // waiting jobs of the same group and priority that were accepted earlier
	served    uint64 // when a start of its group last got cores; see Queue.turns
	requested bool   // a datacenter was asked for cores and has not refused, so it may hold some
	hasTurn   bool   // it is being dispatched
	lacksRoom bool   // it has its turn, but a datacenter has no room
	place     uint32 // position in the queue, 1 is next; 0 if it does not wait
	why       wait
	changed   bool // the last call of updateTurns changed more than its place
}

// Room is the capacity of a datacenter, whether it is in use or not.
type Room struct {
	There bool // its manager accepts new work
	Cores uint32
}

// wait is what a start waits for.
type wait string

const (
	waitNothing    wait = ""
	waitDatacenter wait = "place"  // a datacenter is absent, or has too few cores
	waitTarget     wait = "target" // another job has a target
	waitTurn       wait = "turn"   // other starts come first
	waitRoom       wait = "room"   // it is first, but the cores are in use
)

// hold is a target that belongs to a job.
type hold struct {
	job    *Job
	target string
	shared bool
}

// updateTurns decides which starts have their turn, and what the other starts wait for. It returns the starts that have
// changed, and the targets that were taken.
func (q *Queue) updateTurns() (changed []*Start, taken []hold) {
	q.rank()
	slices.SortStableFunc(q.starts, before)
	// running has the targets of running jobs. earlier has the claims of the starts before s that have or await their
	// turn.
	running, earlier := claims{}, claims{}
	for _, h := range q.holds {
		running.addTarget(h.target, h.job)
	}
	place := uint32(0)
	for _, s := range q.starts {
		was := *s
		s.why = s.waits(running, earlier, q.Room)
		s.hasTurn = s.HoldsCores || s.why == waitNothing
		if s.hasTurn {
			for _, h := range q.take(s.Job) {
				running.addTarget(h.target, h.job)
				taken = append(taken, h)
			}
			if s.lacksRoom {
				s.why = waitRoom
			}
		}
		if s.hasTurn || s.why == waitTurn {
			earlier.start(s)
		}
		s.place = 0
		if s.why != waitNothing {
			place++
			s.place = place
		}
		s.changed = was.hasTurn != s.hasTurn || was.why != s.why
		if s.changed || was.place != s.place {
			changed = append(changed, s)
		}
	}
	return changed, taken
}

// rank sets the fields ahead and served of each start, by which groups take turns. In a cluster without certificates,
// clients have no identity, so there is only one group, whose jobs start in the order of their acceptance.
func (q *Queue) rank() {
	several := slices.ContainsFunc(q.starts, func(s *Start) bool { return s.Job.Group != q.starts[0].Job.Group })
	if several {
		slices.SortStableFunc(q.starts, func(a, b *Start) int { return cmp.Compare(a.Job.Order, b.Job.Order) })
	}
	type line struct {
		group    string
		priority uint32
	}
	last := map[line]*Start{}
	for _, s := range q.starts {
		s.ahead, s.served = 0, 0
		if !several {
			continue
		}
		at := line{s.Job.Group, s.Job.Priority}
		if previous := last[at]; previous != nil {
			s.ahead = previous.ahead
			if previous.Job != s.Job {
				s.ahead++
			}
		}
		last[at], s.served = s, q.turns[s.Job.Group]
	}
}

// MaxGroups is the number of groups whose last turn is remembered. Beyond it, the turns of all groups are forgotten.
const MaxGroups = 10_000

// Serve records that a group has had its turn.
func (q *Queue) Serve(group string) {
	if q.turns == nil || len(q.turns) >= MaxGroups {
		q.turns = map[string]uint64{}
	}
	q.turn++
	q.turns[group] = q.turn
}

// mayHoldCores reports whether a datacenter may have allocated cores for s, which an overtaking start would wait for.
func (s *Start) mayHoldCores() bool { return s.HoldsCores || s.requested }

// before compares two starts by their order in the queue.
func before(a, b *Start) int {
	if first := a.mayHoldCores(); first != b.mayHoldCores() {
		if first {
			return -1
		}
		return 1
	}
	return cmp.Or(
		cmp.Compare(b.Job.Priority, a.Job.Priority),
		cmp.Compare(a.ahead, b.ahead),
		cmp.Compare(a.served, b.served),
		cmp.Compare(a.Job.Order, b.Job.Order),
		cmp.Compare(a.Nth, b.Nth),
	)
}

// waits returns what a start waits for, given the targets of running jobs and the claims of earlier starts.
func (s *Start) waits(running, earlier claims, roomIn func(string) Room) wait {
	for _, dc := range s.Job.Datacenters {
		if r := roomIn(dc); !r.There || r.Cores < s.Cores {
			return waitDatacenter
		}
	}
	for _, target := range s.Job.Targets {
		if running.excludes(target, s.Job) {
			return waitTarget
		}
	}
	for _, dc := range s.Job.Datacenters {
		if _, claimed := earlier[datacenterKey(dc)]; claimed {
			return waitTurn
		}
	}
	for _, target := range s.Job.Targets {
		if earlier.excludes(target, s.Job) {
			return waitTurn
		}
	}
	return waitNothing
}

// claims are the targets and datacenters that running jobs or earlier starts have. The cost of a lookup does not
// depend on the length of the queue.
type claims map[string]claim

// claim is who has a target or datacenter: one job, or several that share it.
type claim struct {
	job     *Job
	several bool
	shared  bool // all of the jobs allow sharing
}

func datacenterKey(datacenter string) string { return "datacenter " + datacenter }

// start records that a start's job claims its datacenters and targets.
func (c claims) start(s *Start) {
	for _, dc := range s.Job.Datacenters {
		c[datacenterKey(dc)] = claim{job: s.Job}
	}
	for _, target := range s.Job.Targets {
		c.addTarget(target, s.Job)
	}
}

// addTarget records that a job claims a target.
func (c claims) addTarget(target string, j *Job) {
	before, known := c[target]
	if !known {
		c[target] = claim{job: j, shared: j.ShareTarget}
		return
	}
	before.several = before.several || before.job != j
	before.shared = before.shared && j.ShareTarget
	c[target] = before
}

// excludes reports whether j must not use a target because other jobs have it. j may use the target if only j itself
// has it, or if j and all of those jobs allow sharing.
func (c claims) excludes(target string, j *Job) bool {
	held, known := c[target]
	return known && (held.several || held.job != j) && !(held.shared && j.ShareTarget)
}

// take gives a job its targets, unless it has them already.
func (q *Queue) take(j *Job) (taken []hold) {
	if slices.ContainsFunc(q.holds, func(h hold) bool { return h.job == j }) {
		return nil
	}
	for _, target := range j.Targets {
		taken = append(taken, hold{j, target, j.ShareTarget})
	}
	q.holds = append(q.holds, taken...)
	return taken
}
