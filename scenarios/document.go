package scenarios

import (
	"cmp"
	_ "embed"
	"fmt"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
)

//go:generate go test . -run=TestScenariosDocumentIsFresh -write

// exampleFile has the source of the scenario with which the page begins.
//
//go:embed backpressure.go
var exampleFile string

// exampleCode returns that scenario as a block of Markdown.
func exampleCode() string {
	const head = "func staleLevel()"
	_, rest, _ := strings.Cut(exampleFile, head)
	body, _, _ := strings.Cut(rest, "\n}\n")
	return "```go\n" + head + body + "\n}\n```\n"
}

const title = `# Scenarios

A scenario puts the load tester into one situation, which the simulator runs under many schedules. In this one, two jobs
push their statistics while the backpressure level changes. No periodic push may start at the level REJECT.

`

const preface = `
"go run ./cmd/demo" reintroduces a bug: the gate g1 reads the level before it takes the job's lock. The search then
finds a schedule in which the level rises between these two steps. This is its report, without times and the job's id:

    invariant "no push under REJECT" broken
      g1/boot  level REJECT -> NONE
    > g1/job   is delayed by 10ms
      g1/boot  level NONE -> REJECT
    ! g1/job   FAIL: no push under REJECT

All scenarios follow, by family, and then [what each run checks](#what-is-checked). "make generate" writes this page
from package scenarios; do not edit it.

## Run

    go test ./scenarios                                                    # all, on a few schedules each
    go test ./scenarios -failfast                                          # until the first failure
    go test ./scenarios -run 'TestScenarios$/stale-level' -sim.seeds=200   # one, on more schedules
    go run ./cmd/windtunnel sim stale-level --seeds 200                    # the same, by the command
    go run ./cmd/windtunnel sim --for 10m --out out                        # all; failures go to out

[The nine faults](#the-nine-faults) are a good start: the demo reintroduces each, and shows its failure.

## Replay

A failure is shrunk and written to a file, which its report names.

    go run ./cmd/windtunnel replay FILE             # the same run again
    go run ./cmd/windtunnel replay FILE --explain   # beside the closest run that passes

[Search and replay](docs/simulation/search.md) describes the reports, and how to keep a file as a regression test.

## Add

A scenario is a value in its family's file in [scenarios](scenarios): the shape of a cluster, a workload, the faults
to inject and the states to reach. Copy a similar one, add it to the family's list, and run "make generate" for this
page. [Contributing](CONTRIBUTING.md#adding-a-scenario) has an example.
`

const checksOfRuns = `
## What is checked

Every scenario runs in simulation under many schedules, and every run has three kinds of checks.

1. **Each role has [rules](core/rules.go)**, in the files "*rules.go" of core. Whatever it owes has a task or
   a timer until its peer has responded, and it believes nothing about a peer that its messages do not show. These find
   a mistake in the step that makes it, even if a retry would hide it.
2. **Invariants** compare the facts that different nodes note. For example, each request is counted once.
3. **The reference model** compares what clients are told with what they have submitted and the target has received.

A run is of one of three kinds, by the faults that it draws.

| run | faults | what must hold |
|---|---|---|
| calm | none | exact results and exact times, by the reference model |
| mild | [outages that cost nothing](docs/operating/outages.md) | the same result as without them |
| harsh | any | all invariants but "same result" |

A [run of a job file](scenarios/doc.go) is mild until an outage exceeds a limit. So are
servers-drain, client-drains, and the scripts in testdata/scripts that do not say "harsh".

The network is [realistic](docs/simulation/protocols.md#a-realistic-network), with the timeouts of production. One run
in 32, the scripts and the failure files of released versions have the plain network, so a shrunk failure
says whether it needs the other.

Every simulated run ends in the same way. The faults stop, and servers that are down start again. Within two minutes
the cluster must **settle**: its nodes hear from each other, each job has ended, its clients know that, and no load
runs. Then a probe job on all cores, of up to eight workers in each datacenter, must complete.

No bound of time applies to the cluster while a fault lasts, and the reference model checks exact times only until the
first interruption. After the last fault, whatever it was, invariants about time give the cluster four retries. A retry
is the timeout of a call and the longest wait before the next one. That gives 28 s by default, and 3.2 s in the
generated scenarios about recovery. Several gates add one and a half leases, and a lost worker adds the time until it
has certainly stopped.

Each family names the three invariants that it tests most, and each scenario the faults that are injected besides
the faults of its script.
Scenarios marked TCP also run on real nodes (".ci/run race"). A complete suite fails if a scenario never
reaches one of its coverage states, or if one of its kinds of faults never takes effect. Its source has the states and
the cluster. Every kind of message, and every blocking call of a role, must meet its faults.
[Every field](scenarios/fields_test.go) must be sent, or stored and restored, and every order lost and overtaken.

## Verdicts

A report begins with the key of its failure. A key that is not listed here is a check in the body of its scenario, or
[a failure of any simulation](sim/failure.go), such as a deadlock. Each check applies to every shape of cluster, unless
its row says otherwise. Over TCP, there are no rules, no probe job, and no checks of durations, tasks, messages or a
scenario's expectations.

| key | what must hold |
|---|---|
| invariant: NAME, obligation: NAME | A role keeps its rule of that name; the report has the line and the values. |
| lost wake-up | No loop of a role sleeps while it has work. |
| settled | After the faults, the cluster settles and accepts a new job. |
| result | A client returns a result that it has. |
| drained | A node that shuts down delivers what it has, and then ends without waiting for its timeout. |
| as new | The probe job completes. Where a scenario lets all jobs expire, no role holds more than at its start. |
`

const rareBranches = `
## Rare branches

At each of these points (buggify points), core may use a legal size, time or order that seldom occurs in a small
cluster. Half of the runs take rare branches, each with a probability of 1/4. A complete suite fails if one is
never taken.

`

// Document returns the text of SCENARIOS.md: all scenarios, by family. mutants returns the mutants that a scenario must
// catch; if it is nil, they are left out.
func Document(all []*Scenario, mutants func(id string) []string) string {
	var b strings.Builder
	b.WriteString(title + exampleCode() + preface)
	var families []string // in the order of their first scenarios
	checks := map[string][]string{}
	for _, s := range all {
		if !slices.Contains(families, s.Family) {
			families = append(families, s.Family)
		}
		checks[s.Family] = append(checks[s.Family], s.Invariants...)
	}
	for _, family := range families {
		fmt.Fprintf(&b, "\n## %s\n\n", capitalized(family))
		b.WriteString(wrapped(list("Checks", mostFrequent(checks[family], 3))))
		for _, s := range all {
			if s.Family == family {
				fmt.Fprintf(&b, "\n### %s\n\n%s", s.ID, wrapped(s.describe(mutants)))
			}
		}
	}
	b.WriteString(checksOfRuns)
	for _, d := range slices.Concat(invariant.Definitions(), invariant.GateDefinitions()) {
		if d.Applies != "" {
			d.Rule += " It applies " + d.Applies + "."
		}
		fmt.Fprintf(&b, "| %s | %s |\n", d.Name, d.Rule)
	}
	b.WriteString(rareBranches + wrapped(list("Points", RareBranches())))
	return b.String()
}

// describe returns the paragraph of a scenario.
func (sc *Scenario) describe(mutants func(id string) []string) string {
	var faults []string
	for _, kind := range sc.Faults {
		faults = append(faults, kind.String())
	}
	slices.Sort(faults)
	text := capitalized(sc.Line) + ". " + list("Faults", faults)
	if mutants != nil {
		text += list("Mutants", mutants(sc.ID))
	}
	if sc.OverTCP() {
		text += "TCP."
	}
	return text
}

// mostFrequent returns the n names that occur most often, without duplicates.
func mostFrequent(names []string, n int) []string {
	counts := map[string]int{}
	for _, name := range names {
		counts[name]++
	}
	unique := slices.Compact(slices.Sorted(slices.Values(names)))
	slices.SortStableFunc(unique, func(a, b string) int { return cmp.Compare(counts[b], counts[a]) })
	return unique[:min(n, len(unique))]
}

// list returns a sentence of names, or nothing if there are none.
func list(title string, names []string) string {
	if len(names) == 0 {
		return ""
	}
	return title + ": " + strings.Join(names, "; ") + ". "
}

func capitalized(text string) string { return strings.ToUpper(text[:1]) + text[1:] }

// wrapped breaks a paragraph at spaces into lines of at most 120 bytes.
func wrapped(text string) string {
	var b strings.Builder
	line := ""
	for word := range strings.FieldsSeq(text) {
		if line != "" && len(line)+1+len(word) > 120 {
			b.WriteString(line + "\n")
			line = ""
		}
		line = strings.TrimPrefix(line+" "+word, " ")
	}
	return b.String() + line + "\n"
}
