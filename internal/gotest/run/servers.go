package run

import (
	"slices"

	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// serverSetting begins the names of the settings that have the version of the installed server on a node.
const serverSetting = "server "

// guestModel is the version of the simulation of installed servers. Files without it were recorded when these had other
// timings and no disks. Their choices may no longer lead to their failures, so a replay that passes proves nothing.
var guestModel = explore.Setting{Name: "guest model", Value: "2"}

// serverSettings returns what the failure file of a run says about its installed servers.
func serverSettings(guests []overlay.Guest) (settings []explore.Setting) {
	for _, g := range guests {
		setting := explore.Setting{Name: serverSetting + g.Node, Value: g.Program + " " + g.Version}
		if !slices.Contains(settings, setting) {
			settings = append(settings, setting)
		}
	}
	if len(guests) > 0 {
		settings = append(settings, guestModel)
	}
	return settings
}
