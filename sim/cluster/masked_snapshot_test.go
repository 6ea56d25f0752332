package cluster

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"
)

// charged returns the snapshot of a run with one response, and with the given rows in the table "charges".
func charged(response string, rows ...[]string) snapshot {
	s := newSnapshot()
	s.addResponse(0, response, nil)
	s.tables["table charges"] = rows
	return s
}

func TestOnlyWordsThatVaryBetweenSerialRunsAreIgnored(t *testing.T) {
	serial := charged(`{"id":1,"total":10}`, []string{"1", `{"at": "10:00:01", "amount": 10}`})
	again := charged(`{"id":1002,"total":10}`, []string{"1002", `{"at": "10:00:07", "amount": 10}`})
	ignored := serial.volatile(again)
	row := []string{"2", `{"at": "09:59:58", "amount": 10}`}

	require.Nil(t, charged(`{"id":2,"total":10}`, row).differences(serial, ignored))
	require.Equal(t, []difference{{"the response to request 1", `({"id"*,"total":20})`, `({"id"*,"total":10})`}},
		charged(`{"id":2,"total":20}`, row).differences(serial, ignored))
	require.Equal(t,
		[]difference{{"table charges", `(*, {"at": "*", "amount": 10}) 2 times`, `(*, {"at": "*", "amount": 10})`}},
		charged(`{"id":2,"total":10}`, row, row).differences(serial, ignored))
	require.Len(t, charged(`{"id":2,"total":10}`, []string{"2", `{"at": "09:59:58", "amount": 11}`}).
		differences(serial, ignored), 1)
}

func TestARequestThatHasFailedHasNoResponseToCompare(t *testing.T) {
	failed := newSnapshot()
	failed.addResponse(0, "", errors.New("reset"))
	require.Nil(t, failed.differences(charged("200"), nil))
	require.Len(t, charged("200").differences(failed, nil), 1)
}
