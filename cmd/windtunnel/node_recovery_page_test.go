//go:build unix

package main

import (
	"context"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// recoveries has the test of each row of "Recovering a cluster" in docs/operating/outages.md, by its first cell.
var recoveries = map[string]func(*trial){
	"the disk of the gate is full":            recoverFromAFullDisk,
	"the ledger file is damaged":              recoverFromADamagedFile,
	"the ledger file is lost":                 recoverFromALostFile,
	"one stored job cannot be read":           recoverFromAnUnreadableJob,
	"etcd is full (alarm NOSPACE)":            recoverFromAFullEtcd,
	"etcd has no majority":                    recoverFromNoMajority,
	"most members of etcd are lost for good":  recoverFromALostMajority,
	"all members of etcd are lost":            recoverFromALostEtcd,
	"a token has expired":                     recoverFromAnExpiredToken,
	"a gate has made an authority of its own": recoverFromAnotherAuthority,
}

func TestEachProcedureOfTheRecoveryPageWorks(t *testing.T) {
	t.Parallel()
	rows := readRecoveryPage(t)
	require.ElementsMatch(t, slices.Collect(maps.Keys(recoveries)), slices.Collect(maps.Keys(rows)),
		"each row has a test")
	running := make(chan struct{}, 5) // With more clusters at a time, healthy nodes would seem dead.
	for name, row := range rows {
		t.Run(name, func(t *testing.T) {
			need.RealTime(t)
			t.Parallel()
			running <- struct{}{}
			t.Cleanup(func() { <-running })
			r := newTrial(t, row)
			recoveries[name](r)
			require.Empty(t, r.messages, "the page has messages that the test has not seen")
			require.Empty(t, r.commands, "the page has commands that the test has not run")
		})
	}
}

// recoveryRow is what a row of the page tells its reader to look for and to run, each in the order of the page.
type recoveryRow struct {
	messages []string // a "…" in a message stands for any text
	commands []string // for a shell
}

var (
	codeSpan    = regexp.MustCompile("`([^`]+)`")
	sectionLink = regexp.MustCompile(`\]\(#([a-z-]+)\)`)
	// A code span is a command if it has a variable or runs etcdctl. Otherwise it is a message, unless it is only the
	// name of a subcommand (isName).
	isCommand = regexp.MustCompile(`"\$|^etcdctl `)
	isName    = regexp.MustCompile(`^(run|follow)$`)
)

// readRecoveryPage returns the rows by their first cell. A row's commands include the commands of the section that it
// links to.
func readRecoveryPage(t *testing.T) map[string]recoveryRow {
	text, err := os.ReadFile("../../docs/operating/outages.md")
	require.NoError(t, err)
	_, recovery, found := strings.Cut(string(text), "\n## Recovering a cluster\n")
	require.True(t, found)
	sections := regexp.MustCompile(`(?m)^##+ `).Split(recovery, -1)
	blocks := map[string][]string{} // by anchor
	for _, section := range sections[1:] {
		heading, _, _ := strings.Cut(section, "\n")
		anchor := strings.ReplaceAll(strings.ToLower(heading), " ", "-")
		for _, block := range codeBlock.FindAllStringSubmatch(section, -1) {
			blocks[anchor] = append(blocks[anchor], block[1])
		}
	}
	rows := map[string]recoveryRow{}
	_, table, _ := strings.Cut(sections[0], "|---|\n")
	for line := range strings.Lines(table) {
		cells := strings.Split(strings.TrimPrefix(line, "| "), " | ")
		if len(cells) != 4 {
			break
		}
		var r recoveryRow
		for _, span := range codeSpan.FindAllStringSubmatch(cells[1]+cells[2], -1) {
			if isCommand.MatchString(span[1]) {
				r.commands = append(r.commands, span[1])
			} else if !isName.MatchString(span[1]) {
				r.messages = append(r.messages, span[1])
			}
		}
		for _, link := range sectionLink.FindAllStringSubmatch(cells[2], -1) {
			r.commands = append(r.commands, blocks[link[1]]...)
		}
		require.NotEmpty(t, r.messages, cells[0])
		require.NotEmpty(t, r.commands, cells[0])
		rows[cells[0]] = r
	}
	return rows
}

// trial is a cluster on which the recovery of one row is tested. Messages and commands are removed from the row as they
// are seen or run.
type trial struct {
	*fleet
	recoveryRow
	variables []string // the environment variables of the commands
}

func newTrial(t *testing.T, r recoveryRow) *trial {
	self, err := os.Executable()
	require.NoError(t, err)
	programs := t.TempDir()
	require.NoError(t, os.Symlink(self, filepath.Join(programs, "windtunnel")))
	return &trial{
		fleet: &fleet{t: t, target: newCountingTarget(t), nodes: map[string]*process{}}, recoveryRow: r,
		variables: []string{
			asCommand + "=1", "PATH=" + programs + ":" + os.Getenv("PATH"),
			"ETCDCTL_API=3", "ETCDCTL_DIAL_TIMEOUT=1m", // for an old etcdctl, and a busy machine
		},
	}
}

// set sets an environment variable that the commands of the recovery page use, and returns its value.
func (r *trial) set(name, value string) string {
	r.variables = append(r.variables, name+"="+value)
	return value
}

// message takes the next message of the row.
func (r *trial) message() *regexp.Regexp {
	r.t.Helper()
	require.NotEmpty(r.t, r.messages, "the page has no further message")
	text := r.messages[0]
	r.messages = r.messages[1:]
	return regexp.MustCompile(strings.ReplaceAll(regexp.QuoteMeta(text), "…", ".*"))
}

// awaitNextMessage waits until a process has written the next message of the row.
func (r *trial) awaitNextMessage(p *process) {
	r.t.Helper()
	p.await(r.t, r.message())
}

// command takes the next command of the row.
func (r *trial) command() string {
	r.t.Helper()
	require.NotEmpty(r.t, r.commands, "the page has no further command")
	script := r.commands[0]
	r.commands = r.commands[1:]
	return script
}

// tryScript runs a script. Its environment has only the variables of the page and the given variables.
func (r *trial) tryScript(script string, variables ...string) (output string, err error) {
	ctx, cancel := context.WithTimeout(r.t.Context(), testTimeout)
	defer cancel()
	shell := exec.CommandContext(ctx, "sh", "-euc", script)
	shell.Dir, shell.Env, shell.WaitDelay = r.t.TempDir(), slices.Concat(r.variables, variables), time.Second
	text, err := shell.CombinedOutput()
	return string(text), err
}

// runScript runs a script that must succeed, and returns its output.
func (r *trial) runScript(script string, variables ...string) string {
	r.t.Helper()
	output, err := r.tryScript(script, variables...)
	require.NoError(r.t, err, "%s: %s", script, output)
	return output
}
