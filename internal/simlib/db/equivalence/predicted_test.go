package equivalence

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// A comparison renames the IDs that a run has drawn from a sequence, because they may differ between equal runs. It
// must still notice if a run has the same number twice where the serial run has two different numbers.
func TestRenamingNeverMergesTwoNumbers(t *testing.T) {
	for name, c := range map[string]struct {
		// The rows of a table, written as "key|value; key|value": after a serial run, after its repetition with the ID
		// sequence advanced by 100, and after the run that is compared with them.
		serial, shifted, run string
		want                 Result
	}{
		"max(id) + 1":      {"1|1; 2|2", "101|1; 102|102", "1|1; 2|1", Different},
		"within a word":    {"1|INV-001; 2|INV-002", "101|INV-001; 102|INV-102", "1|INV-001; 2|INV-001", Different},
		"within JSON":      {`1|{"n":1}; 2|{"n":2}`, `101|{"n":1}; 102|{"n":102}`, `1|{"n":1}; 2|{"n":1}`, Different},
		"max(id) + 5001":   {"1|5001; 2|5002", "101|5001; 102|5102", "1|5001; 2|5001", Different},
		"two rows of each": {"1|1; 2|1; 3|3; 4|3", "101|1; 102|1; 103|103; 104|103", "1|1; 2|1; 3|1; 4|1", Different},
		"after a rollback": {"1|1; 2|2", "101|1; 102|102", "1|1; 3|2", Equal},
		"copies of the ID": {"1|a 1; 2|b 2", "101|a 101; 102|b 102", "2|a 2; 1|b 1", Equal},
		"IDs of two tables": {
			"user|1; a|1; b|2", "user|1; a|101; b|102", "user|1; a|2; b|1", Equal,
		},
		"a constant between IDs": {"user|2; a|1; b|3", "user|2; a|101; b|103", "user|2; a|1; b|2", Equal},
	} {
		// The IDs come from an ordinary sequence, or from a source with RowIDSuffix, which may hand out the ID of a
		// deleted row again.
		for _, source := range []string{"t_id_seq", "t" + RowIDSuffix} {
			// drawing returns a run that draws four IDs after from, and leaves the given rows in the empty table t.
			drawing := func(from int64, rows string) Run {
				run := runOf(0, "", rows)
				run.Before.Sequences[source], run.After.Sequences[source] = from, from+4
				return run
			}
			reference := NewReference(drawing(0, c.serial))
			reference.Learn(drawing(100, c.shifted), Shifted)
			assert.Equal(t, c.want, reference.Compare(drawing(0, c.run)).Result, "%s, %s", name, source)
			assert.Equal(t, Equal, reference.Compare(drawing(0, c.serial)).Result, "%s, %s", name, source)
		}
	}
}
