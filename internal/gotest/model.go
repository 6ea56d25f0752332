package gotest

import (
	"context"
	"strings"

	"github.com/windtunnel/windtunnel/internal/control"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// model is the version of the simulated machine, which failure files have among their settings. A change that gives
// delays or power cuts other numbers needs a new one, and replays of older files keep the machine that they had.
var model = explore.Setting{Name: "machine model", Value: "3"}

// hasFirstModel reports whether a failure was recorded before there were several models; see overlay.Run.FirstModel.
func hasFirstModel(file explore.File) bool { return file.Config[model.Name] == "" }

// modelSettings returns what the failure file of a run says about its model.
func (t Test) modelSettings() []explore.Setting {
	if t.firstModel {
		return nil
	} else if t.secondModel {
		return []explore.Setting{{Name: model.Name, Value: "2"}}
	}
	return []explore.Setting{model}
}

// Rekey returns a failure file with the key that its failure has now. Files of the first model have general keys for
// a failed spec of Ginkgo and for a data race in a node, so their replay would count as another failure. Finding that
// out takes one run.
func (t Test) Rekey(ctx context.Context, file explore.File) explore.File {
	if cause := CauseOf(file); !hasFirstModel(file) || cause.Invariant || symptomOf(cause) != "" {
		return file
	}
	result, err := t.replay(ctx, file.Choices)
	if err != nil { // the replay reports it
		return file
	}
	return t.rekey(file, result)
}

func (t Test) rekey(file explore.File, r overlay.Result) explore.File {
	if !r.Passed && t.generalKey(r) == file.Failure.Key {
		now, _ := t.failure(r)
		file.Failure.Key, file.Failure.Function = now.Key, now.Function
	}
	return file
}

// generalKey returns the key that a failure had under the first model, if it has a more precise one now.
func (t Test) generalKey(r overlay.Result) string {
	var f explore.Failure
	switch ended, output := control.CutEnded(string(r.Output)); {
	case ended != nil && strings.Contains(ended.Output, raceWarning):
		return "node " + ended.Node + " ends"
	case ended == nil && ginkgoSummary.MatchString(colorCode.ReplaceAllString(output, "")):
		t.assertion(&f, output)
	}
	return f.Key
}
