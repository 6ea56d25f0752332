package control

import "encoding/json"

// A StoreVerdict says how a store has failed. A store is a program that keeps numbered records on a disk, and
// cluster.Store checks that they survive restarts and power cuts. The values are part of the keys in failure files.
type StoreVerdict string

// The verdicts of cluster.Store.
const (
	StoreFails     StoreVerdict = "fails"      // the store fails before any fault was injected
	StoreIsBroken  StoreVerdict = "is broken"  // a read or a write fails after a restart
	StoreNeverEnds StoreVerdict = "never ends" // a read or a write hangs
	StoreLosesData StoreVerdict = "loses data" // a record that was stored is missing
)

// StoreFailure is a failure that cluster.Store has found.
type StoreFailure struct {
	Verdict       StoreVerdict `json:"verdict"`
	Empty         bool         `json:"empty,omitempty"`           // the store had not stored a record yet
	AfterPowerCut bool         `json:"after_power_cut,omitempty"` // the failure follows a power cut, not a clean exit
	Lost          []int        `json:"lost,omitempty"`            // the numbers of the lost records
}

// Name tells the failures of one test apart: "the empty store is broken".
func (s StoreFailure) Name() string {
	if s.Empty {
		return "the empty store " + string(s.Verdict)
	}
	return "the store " + string(s.Verdict)
}

// JSON returns the failure in the form in which the test sends it to the host.
func (s StoreFailure) JSON() string {
	text, err := json.Marshal(s)
	if err != nil {
		panic(err) // a StoreFailure has only numbers and strings
	}
	return string(text)
}
