package results

import (
	"math"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/strictmath"
)

// HighestRate is what a search for the highest rate has found: see `windtunnel run --find-rate`. Rates are per second.
type HighestRate struct {
	Rate float64  `json:"rate" jsonschema:"the highest that meets the criteria; 0 if none does"`
	Low  float64  `json:"low" jsonschema:"lower end of its 95 % interval"`
	High *float64 `json:"high" jsonschema:"upper end; null if no step has exceeded the criteria"`
	Unit string   `json:"unit" jsonschema:"what is counted: requests or iterations"`

	Criteria string     `json:"criteria" jsonschema:"what must hold"`
	Limit    string     `json:"limit" jsonschema:"target, generator, time, stopped or unconfirmed; empty until the end"`
	Reason   string     `json:"reason,omitempty" jsonschema:"what happens at higher rates"`
	Steps    []RateStep `json:"steps" jsonschema:"in the order in which they ran"`
}

// What ended a search, in HighestRate.Limit.
const (
	LimitTarget    = "target"    // the target exceeds the criteria at higher rates
	LimitGenerator = "generator" // the load generator cannot send a higher rate
	LimitTime      = "time"      // every rate has held, until the time or the range of rates was used up
	LimitStopped   = "stopped"   // the user has interrupted the search, or the gate is gone
	// LimitUnconfirmed means that there is no verdict: the rate that short steps have found did not hold in a longer
	// step.
	LimitUnconfirmed = "unconfirmed"
)

// RateStep is what was measured in one step of a search, a period of load at one rate, after the step's warm-up.
type RateStep struct {
	Rate float64 `json:"rate" jsonschema:"as planned"`
	// Answered is the number of responses a second.
	Answered float64  `json:"answered" jsonschema:"a second, while the load was due"`
	Seconds  float64  `json:"seconds" jsonschema:"with the warm-up, until all had ended"`
	Requests uint64   `json:"requests" jsonschema:"sent in the whole step"`
	Errors   float64  `json:"error_rate" jsonschema:"share of the requests, 0 to 1"`
	P50      *float64 `json:"p50_ms"`
	P99      *float64 `json:"p99_ms"`
	DelayP99 *float64 `json:"send_lag_p99_ms" jsonschema:"generator delay"`
	// Processors is the share of the load generator's CPU time that was used. It is 0 if it is not known, as on a
	// cluster.
	Processors float64 `json:"processors,omitempty" jsonschema:"share of this machine's CPU time that was used, 0 to 1"`

	Result string `json:"result" jsonschema:"holds, exceeds, or late: the load generator was"`
	Reason string `json:"reason,omitempty" jsonschema:"why it does not hold"`
}

// The values of RateStep.Result.
const (
	StepHolds   = "holds"   // the target has met the criteria
	StepExceeds = "exceeds" // the target has not met them
	StepLate    = "late"    // the load generator was late, so the step does not judge the target
)

// Text returns a rate with its unit.
func (h *HighestRate) Text(rate float64) string {
	if h.Unit == "iterations" {
		return strings.Replace(PerSecond(rate), "/s", " iterations/s", 1)
	}
	return PerSecond(rate)
}

// PerSecond formats a rate with three digits.
func PerSecond(rate float64) string {
	if rate <= 0 {
		return "0/s"
	}
	unit := math.Pow10(2 - int(math.Floor(strictmath.Log(rate)/math.Ln10)))
	return strconv.FormatFloat(math.Round(rate*unit)/unit, 'f', -1, 64) + "/s"
}

// RateText formats a measured rate with four significant digits, or as an integer if it has more digits than that.
func RateText(perSecond float64) string {
	if perSecond >= 1000 {
		return strconv.FormatFloat(perSecond, 'f', 0, 64) + "/s"
	}
	return strconv.FormatFloat(perSecond, 'g', 4, 64) + "/s"
}
