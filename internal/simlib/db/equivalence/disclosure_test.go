package equivalence

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// In each case, two concurrent requests both get the text "swordfish". That is reported only if the text is a secret,
// which each serial order hands out just once.
func TestOnlyASecretThatSerialOrdersHandOutOnceIsDisclosedTwice(t *testing.T) {
	const body = `{"text":"swordfish"}`
	shown, known := Response{Responded, "200 " + body, 200, ""}, []string{body}
	for name, test := range map[string]struct {
		// before and after are the row of the table t, as "key|value", before and after the run. column names the
		// value's column.
		before, after, column string
		client                Client // what the sender has sent and received before, and what it requests now
		always                bool   // Serial orders show it twice, too.
		// want is the reported source of the secret, such as "table.column". It is empty if nothing is reported.
		want string
	}{
		"a deleted row":      {before: "a|swordfish", want: "t."},
		"an erased cell":     {before: "a|swordfish", after: "a|NULL", want: "t."},
		"encrypted text":     {before: "a|Zk39aQ", client: Client{Sent: known}, want: sentPlace},
		"a key that stays":   {before: "new|swordfish", after: "seen|swordfish", column: "api_key", want: "t.api_key"},
		"known, read by GET": {before: "a|swordfish", client: Client{Received: known, OnlyReads: true}, want: "t."},
		"an echo of the row": {before: "a|swordfish", client: Client{Received: known}},
		"an echo of the URL": {before: "a|swordfish", client: Client{Requests: []string{"/swordfish"}}},
		"a title that stays": {before: "new|swordfish", after: "seen|swordfish"},
		"a previous state":   {before: "a|swordfish", after: "a|tuna"},
		"a constant message": {before: "a|other text"},
		"always shown twice": {before: "a|swordfish", always: true},
	} {
		run := func() Run {
			r := runOf(0, test.before, test.after, shown, shown)
			r.Before.Tables["t"].Columns[1].Name = test.column
			return r
		}
		check := Check{Requests: []string{"a", "b"}, Serial: func(order []int, _ Repetition) (Run, error) {
			r := run()
			if !test.always {
				r.Responses[order[1]] = Response{Rejected, "404", 404, ""}
			}
			return r, nil
		}}
		place, err := check.DisclosedTwice(run(), test.client)
		require.NoError(t, err)
		require.Equal(t, test.want, place, name)
	}
}
