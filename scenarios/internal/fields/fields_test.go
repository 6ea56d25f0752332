//go:build long

package fields

import (
	"maps"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/tools/go/packages"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/wire"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/sim"
)

func TestAFieldIsMissingUntilItIsStoredAndRestored(t *testing.T) {
	need.Program(t, "go")
	loaded, err := packages.Load(&packages.Config{Mode: packages.LoadSyntax}, "../../../core/load")
	require.NoError(t, err)
	c := NewCoverage(Read(loaded, nil), Protocol{Records: map[string]string{"/plan": "load.Plan"}})
	record := func(scenario string, plan load.Plan, isRead bool) {
		r := &Run{Coverage: c, uses: map[*Field]Use{}}
		r.Record("job/plan", wire.Marshal(&plan), isRead)
		r.End(scenario)
	}
	ramp := load.Plan{Stages: []load.Stage{{To: 5}}}
	assert.Contains(t, c.Missing(), "load.Stage.To is never stored or restored")
	assert.Contains(t, c.Missing(), "load.Target.URL is never sent", "a type that is in no message")
	record("stores", ramp, false)
	assert.Contains(t, c.Missing(), "load.Stage.To is never restored")
	assert.True(t, c.MayHelp("stores"))
	record("restores", ramp, true)
	assert.NotContains(t, c.Missing(), "load.Stage.To is never restored")
	assert.False(t, c.MayHelp("stores"))

	assert.Contains(t, c.Missing(), "load.Stage.From is never stored or restored", "its value was zero")
	assert.False(t, c.Excuse("load.Stage.From", Lost))
	assert.True(t, c.Excuse("load.Stage.From", Stored))
	assert.Contains(t, c.Missing(), "load.Stage.From is never restored")
	assert.Empty(t, c.Refuted())
	record("stores", load.Plan{Stages: []load.Stage{{From: 5}}}, false)
	assert.Equal(t, []string{"load.Stage.From was stored"}, c.Refuted())
}

func TestOnlyALaterOrderOfTheSameSenderShowsAFate(t *testing.T) {
	var o orders
	for _, name := range []string{"lost", "late", "in time", "last"} {
		o.send(sim.Link{From: "m", To: "w"}, []byte(name), []string{name})
	}
	o.send(sim.Link{From: "another", To: "w"}, []byte("other"), []string{"other"})
	for _, name := range []string{"in time", "late", "other"} {
		o.receive("w", []byte(name))
	}
	assert.Equal(t, map[string]Use{"lost": Lost, "late": Overtaken}, maps.Collect(o.fates()))
}
