package searchcmd

import (
	"slices"

	"github.com/windtunnel/windtunnel/scenarios"
)

// formerScenarios maps a generated scenario to the scripted scenarios of earlier releases whose faults it includes.
var formerScenarios = map[string][]string{
	"everything": {
		"stalled-control-plane", "cancel-storm", "cancel-cut-off", "cancel-then-again", "dependent-disturbed",
		"send-fails-after-the-cut", "windows-over-slow-links", "queue-disturbed", "datacenter-cut-off",
		"deadline-extended-late", "resumes-after-the-last", "reconnect-flood", "rolling-restart", "own-authority",
		"managers-cut-off", "gates-cut-off", "gates-and-ledger-fail",
	},
	"generated-interruptions": {
		"gate-and-others-restart", "gate-restarts-at-the-ends", "gate-restarts-between-workflows",
		"gate-restarts-while-cut-off", "manager-restarts-at-dispatch", "manager-cut-off", "manager-leaves",
	},
	"generated-failovers": {
		"gates-crash", "gates-crash-at-the-ends", "gates-change-during-cancel", "managers-one-dies",
		"managers-take-turns", "managers-at-the-ends", "managers-dispatching", "managers-leave",
		"managers-under-cancel", "managers-and-gate-restart",
	},
	"generated-recovery": {
		"dependent-after-loss", "stages-resumed", "users-resumed", "managers-and-workers-die",
		"death-before-the-answer", "death-after-the-last-entry", "shares-with-a-rest", "zombies",
		"replaced-with-empty-state", "remainder-waits",
	},
	"generated-long-outages": {
		"manager-never-returns", "never-replaced", "gate-never-returns", "manager-dies-at-dispatch",
	},
	"generated-calm": {
		"dependent-skipped", "cancel-dependents", "datacenter-fails", "absent-datacenter", "joins-in-the-middle",
		"two-places", "submits-and-leaves",
	},
	"generated-queue":        {"more-than-fits", "large-job-waits"},
	"generated-messages":     {"marks-lost", "last-window-races", "change-responses-lost", "gate-returns"},
	"generated-wrong-clocks": {"datacenter-clocks"},
	"generated-runs":         {"managers-without-a-ledger"},
	"generated-kept-stops": {
		"cancel-without-ledger", "gates-without-ledger-under-cancel", "gates-forget-a-cancel", "cancel-handed-over",
	},
}

// scenarioNamed returns the scenario with a name, or nil. For a name in formerScenarios, it returns the generated
// scenario under that name.
func scenarioNamed(all []*scenarios.Scenario, name string) *scenarios.Scenario {
	for _, s := range all {
		if s.ID == name || slices.Contains(formerScenarios[s.ID], name) {
			named := *s
			named.ID = name
			return &named
		}
	}
	return nil
}
