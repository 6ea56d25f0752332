package deployed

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

// team is a team of the gates' policy. The names of its clients and jobs begin with the team's name.
type team struct {
	name    string
	clients []string // for each client, the flags with its token
}

// newTeams returns five teams with twenty clients. The teams differ in size, so their shares of the started jobs would
// differ too if the gate scheduled by order of submission or by client, instead of by team.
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
		text += fmt.Sprintf("  %[1]s: {clients: [%[1]s-*], targets: [test]}\n", t.name)
	}
	return text
}

// jobName matches the name of a job, and has the name of its team as a group.
var jobName = regexp.MustCompile(`(team[A-Z])-\d+-\d+`)

// jobCommands show or change one job, and listCommands show many.
var (
	jobCommands  = []string{"status", "follow", "cancel", "results"}
	listCommands = []string{"list", "results"}
)

// tryAsStranger has a team that does not own a running job try one command. Successive calls rotate through all other
// teams and all commands.
func (c *chaos) tryAsStranger(job *chaosJob) {
	c.mu.Lock()
	c.attempts++
	n := c.attempts
	c.mu.Unlock()
	others := slices.DeleteFunc(slices.Clone(c.teams), func(t *team) bool { return t == job.team })
	commands := len(jobCommands) + len(listCommands)
	if stranger, i := others[n/commands%len(others)], n%commands; i < len(jobCommands) {
		c.isRefused(stranger, jobCommands[i], job)
	} else {
		c.listsOwnJobs(stranger, listCommands[i-len(jobCommands)])
	}
}

// isRefused fails the test if a team can use the job of another team. It reports whether a gate has refused the command
// explicitly, which is not so if no gate has responded, or if none has the job's result yet.
func (c *chaos) isRefused(stranger *team, command string, job *chaosJob) bool {
	output, code := c.launch(command, job.id, stranger.clients[0]).awaitExit()
	if code == 0 || jobName.MatchString(output) || strings.Contains(output, "had ended before") {
		c.t.Errorf("%s could use %s with %s: %s", stranger.name, job.name, command, output)
	}
	return strings.Contains(output, "neither of the same team nor an operator")
}

// listsOwnJobs fails the test if a team's list has a job of another team. It returns false if the list is empty.
func (c *chaos) listsOwnJobs(of *team, command string) bool {
	output, _ := c.launch(command, "--limit", "1000", of.clients[0]).awaitExit()
	names := jobName.FindAllStringSubmatch(output, -1)
	if i := slices.IndexFunc(names, func(name []string) bool { return name[1] != of.name }); i >= 0 {
		c.t.Errorf("%s sees %s with %s: %s", of.name, names[i][0], command, output)
	}
	return len(names) > 0
}

// judgePrivacy repeats the commands of other teams when the faults have ended: now a gate must respond to each. The
// commands are about a job whose result its own team can fetch, if there is such a job.
func (c *chaos) judgePrivacy() {
	time.Sleep(time.Minute) // until one gate leads, and has written the results
	judged := 0
	for i, of := range c.teams {
		at := slices.IndexFunc(c.jobs, func(job *chaosJob) bool {
			if job.team != of || job.id == "" {
				return false
			}
			_, code := c.launch("results", job.id, of.clients[0]).awaitExit()
			return code == 0
		})
		if at < 0 {
			continue
		}
		judged++
		for _, command := range jobCommands {
			require.True(c.t, c.isRefused(c.teams[(i+1)%len(c.teams)], command, c.jobs[at]), command)
		}
		for _, command := range listCommands {
			require.True(c.t, c.listsOwnJobs(of, command), command)
		}
	}
	require.Positive(c.t, judged)
}

const (
	// maxUnfairness is by how much a team's share may differ from an equal share, as a fraction of the equal share.
	maxUnfairness = 0.1
	// minTurns is how many jobs of each team must start, on average, to judge shares: a few jobs more or less mean
	// nothing.
	minTurns = 40
)

// judgeShares compares the shares of the teams. The share of a team is its part of the jobs that have sent their first
// request while all teams competed: from when each had submitted a job until the end of the faults.
func (c *chaos) judgeShares() {
	var from time.Time
	for _, of := range c.teams {
		first := c.end
		for _, job := range c.jobs {
			if job.team == of && job.id != "" && job.submitted.Before(first) {
				first = job.submitted
			}
		}
		if first.After(from) {
			from = first
		}
	}
	started := make([]int, len(c.teams))
	for _, job := range c.jobs {
		if began := c.target.began("/" + job.name); began.After(from) && began.Before(c.end) {
			started[slices.Index(c.teams, job.team)]++
		}
	}
	worst, judged := unfairness(started)
	c.t.Logf("jobs started, by team: %v; at most %.1f %% from an equal share", started, 100*worst)
	if !judged {
		c.t.Logf("shares are NOT judged: that needs %d jobs of each team, so run longer", minTurns)
	} else if worst > maxUnfairness {
		c.t.Errorf("a share is %.1f %% from an equal one, and may be %v %%", 100*worst, 100*maxUnfairness)
	}
}

// unfairness returns the greatest distance of a team's number of jobs from the mean, as a fraction of the mean. judged
// is false if there are too few jobs.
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
