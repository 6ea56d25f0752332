package assertions

import (
	"encoding/json"
	"strings"
)

// undecidedPrefix begins the name of a Count of the runs in which a check, such as linearizability, could neither pass
// nor fail. It must not change, because two released formats have it: package sim/cluster reports such a check as a
// coverage state with this prefix, and the records of searches store that name. decodeName decodes it in both.
const undecidedPrefix = "undecided: "

// CountUndecided returns the count of one run in which a check had no verdict. It is stored as a "Reachable" assertion
// that has held in one run.
func CountUndecided(check string) Count {
	return Count{Kind: reachable, Name: undecidedPrefix + check, Ran: true, Held: 1, undecided: check}
}

// Undecided returns the name of a check if c counts the runs in which the check had no verdict.
func (c Count) Undecided() (check string, ok bool) { return c.undecided, c.undecided != "" }

// UnmarshalJSON implements json.Unmarshaler.
func (c *Count) UnmarshalJSON(text []byte) error {
	type stored Count
	err := json.Unmarshal(text, (*stored)(c))
	c.decodeName()
	return err
}

func (c *Count) decodeName() {
	if check, ok := strings.CutPrefix(c.Name, undecidedPrefix); ok && c.Kind == reachable {
		c.undecided = check
	}
}
