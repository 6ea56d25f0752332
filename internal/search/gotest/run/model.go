package run

import (
	"cmp"
	"slices"

	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// model is the version of the simulated machine on which a run takes place. The zero value is the current version. A
// change that renumbers delays or power cuts needs a new flag in settings.Features, so that older failure files replay
// on the machine that recorded them.
type model struct {
	version int               // the version of a stored failure (see overlay.Run.FirstModel); 0 for lastModel
	lacks   settings.Features // the features of the simulation that are on by default now, but not in this version
}

// lastModel is the last numbered version of the machine. Later changes are flags in settings.Features.
const lastModel = 4

var currentModel, firstModel, secondModel, thirdModel = model{}, earlierModel(1), earlierModel(2), earlierModel(3)

func earlierModel(version int) model { return model{version: version, lacks: settings.UsualFeatures} }

// modelOf returns the model under which a failure was recorded.
func modelOf(file explore.File) model {
	c := settings.Read(file.Config)
	if c.MachineModel < lastModel {
		return earlierModel(max(c.MachineModel, 1))
	}
	return model{lacks: settings.UsualFeatures &^ c.Features}
}

// isFirstOrSecond reports whether m is the first or the second model. In these models, runs did not vary their
// conditions (see conditions.go), and the keys of failures were derived from the output of tests.
func (m model) isFirstOrSecond() bool { return m == firstModel || m == secondModel }

// guestModel is the version of the simulation of installed servers. Files without this version were recorded when those
// servers had other timings and no disks. Their choices may no longer lead to their failures, so a replay that passes
// proves nothing.
const guestModel = 2

// settings returns the name-value pairs that a failure file stores so that a run of the test with the given guests can
// be repeated.
func (t Test) settings(guests []overlay.Guest) (all []explore.Setting) {
	c := settings.Config{With: t.With.failureFileEntry(t.Package)}
	if t.Traits.Recorded != nil { // returns what a file of windtunnel races needs to run its test again
		c.Races = t.Traits.Recorded(t)
	}
	c.Features = settings.UsualFeatures&^t.model.lacks | t.Features
	c.Inexact, c.RealSockets, c.Begins = t.Inexact, t.realSockets, t.clockStart
	if t.model != firstModel {
		c.MachineModel = cmp.Or(t.model.version, lastModel)
	}
	for _, g := range guests {
		if s := (settings.Server{Node: g.Node, Program: g.Program + " " + g.Version}); !slices.Contains(c.Servers, s) {
			c.Servers, c.GuestModel = append(c.Servers, s), guestModel
		}
	}
	c.Write(func(key, value string) { all = append(all, explore.Setting{Name: key, Value: value}) })
	return all
}
