package control

import "encoding/json"

// A StoreVerdict says how a store has failed. The values are part of the keys in failure files.
type StoreVerdict string

// The verdicts of cluster.Store.
const (
	StoreFails     StoreVerdict = "fails" // the store fails before any fault was injected
	StoreIsBroken  StoreVerdict = "is broken"
	StoreNeverEnds StoreVerdict = "never ends"
	StoreLosesData StoreVerdict = "loses data"
)

// StoreFailure is a failure that cluster.Store has found.
type StoreFailure struct {
	Verdict       StoreVerdict `json:"verdict"`
	Empty         bool         `json:"empty,omitempty"`           // the store had not stored a record yet
	AfterPowerCut bool         `json:"after_power_cut,omitempty"` // the failure follows a power cut, not a clean exit
	Lost          []int        `json:"lost,omitempty"`            // numbers of records
}

// Name tells the failures of one test apart: "the empty store is broken".
func (s StoreFailure) Name() string {
	if s.Empty {
		return "the empty store " + string(s.Verdict)
	}
	return "the store " + string(s.Verdict)
}

// JSON returns the failure as the text of a record.
func (s StoreFailure) JSON() string {
	text, err := json.Marshal(s)
	if err != nil {
		panic(err) // a StoreFailure has only numbers and strings
	}
	return string(text)
}
