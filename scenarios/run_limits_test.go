package scenarios

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/manager"
	"github.com/windtunnel/windtunnel/core/worker"
)

// notLimits has the numeric settings that are not in limits(), the list of the timeouts that a long outage can exceed,
// because the outages of the scenarios never come near them. The key is the reason why not.
var notLimits = map[string]string{
	"it says how often something happens": `gate.PushInterval gate.RetryFirst gate.RetryLongest gate.Windows.Size
		manager.Heartbeat manager.RelayEvery manager.RetryMost worker.Heartbeat worker.RetryMost client.RetryMost`,
	"it bounds a size that a small job does not reach in a minute": `gate.Jobs gate.JobQueue gate.ReplayLog
		gate.PushBytes gate.MostCallsOpen gate.Memory gate.ActiveJobs gate.ClientJobs gate.ClientRate gate.Windows.Held
		manager.RelayBuffer manager.RelayBytes manager.RelayMost manager.Commands worker.Cores worker.Commands
		worker.MaxInFlight client.Queue client.Windows`,
	"it applies only if load is ended early": `gate.CancelWait gate.StopWithin manager.StopWithin worker.StopWithin
		worker.Drain client.StopWithin`,
	"it applies only beyond another limit":  `manager.Margin job.Extensions job.Extension`,
	"it applies before or after a job":      `client.SubmitTries manager.Retention worker.Remember`,
	"it bounds a difference between clocks": `gate.Windows.DriftTolerance`,
	"it is a choice":                        `gate.SharedJobs job.Priority job.LostWorkers job.WarmUp`,
}

func TestEachSettingIsInLimitsOrHasAReasonInNotLimits(t *testing.T) {
	var listed []string
	for _, l := range limits() {
		listed = append(listed, strings.Fields(l.fields)...)
	}
	for _, fields := range notLimits {
		listed = append(listed, strings.Fields(fields)...)
	}
	slices.Sort(listed)
	require.ElementsMatch(t, numericFields("", reflect.TypeFor[settings]()), slices.Compact(listed))
}

func numericFields(prefix string, of reflect.Type) (names []string) {
	for field := range of.Fields() {
		switch name, zero := prefix+field.Name, reflect.Zero(field.Type); {
		case name == "job.Windows": // the same as the gate's
		case zero.Kind() == reflect.Struct:
			names = append(names, numericFields(name+".", field.Type)...)
		case zero.CanInt(), zero.CanUint(), zero.CanFloat():
			names = append(names, name)
		}
	}
	return names
}

// A limit without a set function keeps the default of its setting, so its value must equal that default.
func TestFixedLimitsAreTheDefaults(t *testing.T) {
	g, m, w, c := gate.DefaultConfig(), manager.DefaultConfig(), worker.DefaultConfig(), client.DefaultConfig()
	defaults := map[string]time.Duration{
		"manager.GateTimeout": m.GateTimeout, "worker.Dead": w.Dead + w.Grace, "client.GateTimeout": c.GateTimeout,
		"gate.Lease": g.Lease, "gate.Heartbeat": g.Windows.LiveWithin, "manager.Suspected": m.Suspected,
		"worker.Resend": w.Resend, "gate.Windows.ClosingTolerance": g.Windows.ClosingTolerance,
		"gate.DispatchTimeout": g.DispatchTimeout, "gate.PushTimeout": g.PushTimeout,
		"gate.PushTries": time.Duration(g.PushTries) * g.PushTimeout,
	}
	for _, l := range limits() {
		if l.set == nil {
			require.Equal(t, defaults[strings.Fields(l.fields)[0]], seconds(l.value), l.fields)
		}
	}
	require.Equal(t, g.Windows.MaximumAge, seconds(maximumAge().value))
}
