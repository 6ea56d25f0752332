//go:build unix

package main

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// team is a team of the policy. The names of its clients and jobs begin with its own.
type team struct {
	name    string
	clients []string // their tokens
}

// newTeams returns five teams with twenty clients. Their sizes differ, so that the shares would, too, if jobs started
// in the order of their submission or clients took turns.
func newTeams(token func(client string) string) (teams []*team) {
	for i, size := range []int{7, 4, 3, 3, 3} {
		t := &team{name: fmt.Sprintf("team%c", 'A'+i)}
		for n := range size {
			t.clients = append(t.clients, token(fmt.Sprintf("%s-client%d", t.name, n)))
		}
		teams = append(teams, t)
	}
	return teams
}

func policyOf(teams []*team) string {
	text := "teams:\n"
	for _, t := range teams {
		text += fmt.Sprintf("  %[1]s: {clients: [%[1]s-*], targets: [127.0.0.1]}\n", t.name)
	}
	return text
}

// jobName matches the name of a job, and has that of its team as a group.
var jobName = regexp.MustCompile(`(team[A-Z])-\d+-\d+`)

// jobCommands show or change one job, and listCommands show many.
var (
	jobCommands  = []string{"status", "follow", "cancel", "results"}
	listCommands = []string{"list", "results"}
)

// tryAsStranger lets another team try one command while a job runs. All teams and commands have their turn.
func (c *chaos) tryAsStranger(job *chaosJob) {
	n := int(c.attempts.Add(1))
	others := slices.DeleteFunc(slices.Clone(c.teams), func(t *team) bool { return t == job.team })
	commands := len(jobCommands) + len(listCommands)
	if stranger, i := others[n/commands%len(others)], n%commands; i < len(jobCommands) {
		c.isRefused(stranger, jobCommands[i], job)
	} else {
		c.listsOwnJobs(stranger, listCommands[i-len(jobCommands)])
	}
}

// isRefused fails the test if a team can use the job of another one. It returns false if no gate has answered, or none
// has the job's result yet.
func (c *chaos) isRefused(stranger *team, command string, job *chaosJob) bool {
	p := c.runAs(stranger.clients[0], command, job.id)
	output := p.output.String()
	if p.end() == 0 || jobName.MatchString(output) || strings.Contains(output, "had ended before") {
		c.t.Errorf("%s could use %s with %s: %s", stranger.name, job.name, command, output)
	}
	return c.countHidden(command+" JOB", strings.Contains(output, "neither of the same team nor an operator"))
}

// listsOwnJobs fails the test if a team's list has a job of another one. It returns false if it has no job at all.
func (c *chaos) listsOwnJobs(of *team, command string) bool {
	output := c.runAs(of.clients[0], command, "--limit", "1000").output.String()
	names := jobName.FindAllStringSubmatch(output, -1)
	if i := slices.IndexFunc(names, func(name []string) bool { return name[1] != of.name }); i >= 0 {
		c.t.Errorf("%s sees %s with %s: %s", of.name, names[i][0], command, output)
	}
	return c.countHidden(command, len(names) > 0)
}

func (c *chaos) countHidden(command string, hidden bool) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if hidden {
		c.hidden[command]++
	}
	return hidden
}

// judgePrivacy repeats the attempts when the faults have ended: now a gate must answer each of them. They are on a job
// whose result its own team can fetch.
func (c *chaos) judgePrivacy() {
	jobs := c.allJobs()
	for i, of := range c.teams {
		at := -1
		c.repeat("results JOB of "+of.name, func() bool {
			at = slices.IndexFunc(jobs, func(job chaosJob) bool {
				return job.team == of && job.id != "" && c.runAs(of.clients[0], "results", job.id).end() == 0
			})
			return at >= 0
		})
		if at < 0 {
			continue
		}
		stranger := c.teams[(i+1)%len(c.teams)]
		for _, command := range jobCommands {
			c.repeat(command+" JOB of "+stranger.name, func() bool { return c.isRefused(stranger, command, &jobs[at]) })
		}
		for _, command := range listCommands {
			c.repeat(command+" of "+of.name, func() bool { return c.listsOwnJobs(of, command) })
		}
	}
	c.log("jobs were hidden from other teams, by command: %v", c.hidden)
}

// repeat tries until a gate answers: on a busy machine, another one may take over at any time.
func (c *chaos) repeat(what string, answered func() bool) {
	for range maxTries {
		if answered() || c.t.Failed() {
			return
		}
		time.Sleep(time.Second)
	}
	c.t.Errorf("%s never got the answer that is expected", what)
}

const (
	// maxUnfairness is by how much a team's share may differ from an equal one, as a part of that.
	maxUnfairness = 0.1
	// minTurns is how many jobs of each team must start, on average, to judge shares. A gate that begins to lead does
	// not know whose turn it is, so a few jobs more or less mean nothing.
	minTurns = 40
)

// judgeShares compares the shares of the teams. The share of a team is its part of the jobs that have sent their first
// request while all teams competed: from when each had submitted a job until the end of the faults.
func (c *chaos) judgeShares() {
	jobs, from := c.allJobs(), c.began
	for _, of := range c.teams {
		first := c.end
		for i := range jobs {
			if job := &jobs[i]; job.team == of && job.id != "" && job.submitted.Before(first) {
				first = job.submitted
			}
		}
		if first.After(from) {
			from = first
		}
	}
	started := make([]int, len(c.teams))
	for i := range jobs {
		if job := &jobs[i]; job.started.After(from) && job.started.Before(c.end) {
			started[slices.Index(c.teams, job.team)]++
		}
	}
	worst, judged := unfairness(started)
	c.log("jobs started, by team: %v; at most %.1f %% from an equal share", started, 100*worst)
	if !judged {
		c.log("shares are NOT judged: that needs %d jobs of each team, so run longer", minTurns)
	} else if worst > maxUnfairness {
		c.t.Errorf("a share is %.1f %% from an equal one, and may be %v %%", 100*worst, 100*maxUnfairness)
	}
}

// unfairness returns the greatest distance of a team's number of jobs from their mean, as a part of the mean. judged is
// false if there are too few.
func unfairness(started []int) (worst float64, judged bool) {
	sum := 0
	for _, n := range started {
		sum += n
	}
	mean := float64(sum) / float64(len(started))
	for _, n := range started {
		worst = max(worst, math.Abs(float64(n)-mean)/max(mean, 1))
	}
	return worst, mean >= minTurns
}

func TestUnfairnessIsTheGreatestDistanceFromAnEqualShare(t *testing.T) {
	for _, c := range []struct {
		started []int
		worst   float64
		judged  bool
	}{
		{[]int{50, 50, 50}, 0, true},
		{[]int{105, 110, 85}, 0.15, true},
		{[]int{140, 80, 60, 60, 60}, 0.75, true},
		{[]int{12, 8}, 0.2, false},
		{[]int{0, 0}, 0, false},
	} {
		worst, judged := unfairness(c.started)
		require.InDelta(t, c.worst, worst, 1e-9, c.started)
		require.Equal(t, c.judged, judged, c.started)
	}
}
