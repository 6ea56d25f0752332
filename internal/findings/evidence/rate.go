package evidence

import (
	"fmt"
	"maps"

	"github.com/windtunnel/windtunnel/sim/explore"
)

// Rate says how often a search has had a failure. The zero value means that this is not known.
type Rate struct {
	Failed int `json:"failed"`
	Runs   int `json:"runs"`
}

const (
	rateSetting = "failure rate"
	rateFormat  = "%d/%d"
	testSetting = "failure rate of"
	busySetting = "failure rate on a busy machine"
)

// IsKnown reports whether the rate has been measured.
func (r Rate) IsKnown() bool { return r.Failed > 0 && r.Runs >= r.Failed }

// AddTo returns a failure file with the rate, if that is known.
func (r Rate) AddTo(file explore.File) explore.File { return r.addAs(file, rateSetting) }

func (r Rate) addAs(file explore.File, setting string) explore.File {
	if !r.IsKnown() {
		return file
	}
	return withSetting(file, setting, fmt.Sprintf(rateFormat, r.Failed, r.Runs))
}

// RateOf returns the rate that a failure file has.
func RateOf(file explore.File) Rate { return parseRate(file.Config[rateSetting]) }

func parseRate(text string) (r Rate) {
	if _, err := fmt.Sscanf(text, rateFormat, &r.Failed, &r.Runs); err != nil || !r.IsKnown() {
		return Rate{}
	}
	return r
}

// AddBusy returns a failure file whose rate is that of a search with the delays of a busy machine.
func AddBusy(file explore.File) explore.File { return withSetting(file, busySetting, "true") }

// IsBusy reports whether AddBusy has made a file.
func IsBusy(file explore.File) bool { return file.Config[busySetting] != "" }

// AddRatedTest returns a failure file whose rate is that of another test than its own. The file of a test that
// generates programs names only the simplest one, which fails at another rate.
func AddRatedTest(file explore.File, name string) explore.File {
	return withSetting(file, testSetting, name)
}

// RatedTest returns the name that AddRatedTest has added, or "".
func RatedTest(file explore.File) string { return file.Config[testSetting] }

func withSetting(file explore.File, name, value string) explore.File {
	config := map[string]string{}
	maps.Copy(config, file.Config)
	config[name] = value
	file.Config = config
	return file
}
