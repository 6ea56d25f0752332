package run

import "github.com/windtunnel/windtunnel/sim/explore"

// model is the version of the simulated machine, which failure files have among their settings. A change that gives
// delays or power cuts other numbers needs a new one, and replays of older files keep the machine that they had.
type model int

const (
	currentModel model = iota
	firstModel         // see overlay.Run.FirstModel
	secondModel        // see overlay.Run.SecondModel
	thirdModel         // see overlay.Run.ThirdModel
)

const modelSetting = "machine model"

// modelOf returns the model under which a failure was recorded.
func modelOf(file explore.File) model {
	switch file.Config[modelSetting] {
	case "":
		return firstModel
	case "2":
		return secondModel
	case "3":
		return thirdModel
	}
	return currentModel
}

// precedesThird reports whether runs had no conditions yet, and keys were derived from the output of tests.
func (m model) precedesThird() bool { return m == firstModel || m == secondModel }

// settings returns what the failure file of a run says about its model.
func (m model) settings() []explore.Setting {
	switch m {
	case firstModel:
		return nil
	case secondModel:
		return []explore.Setting{{Name: modelSetting, Value: "2"}}
	case thirdModel:
		return []explore.Setting{{Name: modelSetting, Value: "3"}}
	}
	return []explore.Setting{{Name: modelSetting, Value: "4"}}
}
