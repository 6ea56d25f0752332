package gotest

import "github.com/windtunnel/windtunnel/sim/explore"

// model is the version of the simulated machine, which failure files have among their settings. A change that gives
// delays or power cuts other numbers needs a new one, and replays of older files keep the machine that they had.
var model = explore.Setting{Name: "machine model", Value: "2"}

// hasFirstModel reports whether a failure was recorded before there were several models; see overlay.Run.FirstModel.
func hasFirstModel(file explore.File) bool { return file.Config[model.Name] == "" }

// modelSettings returns what the failure file of a run says about its model.
func modelSettings(first bool) []explore.Setting {
	if first {
		return nil
	}
	return []explore.Setting{model}
}
