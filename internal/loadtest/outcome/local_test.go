package outcome

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMessagesAboutOneMachineNameNoDatacenter(t *testing.T) {
	for message, want := range map[string]string{
		"a did not finish in datacenter local: deadline of 2s reached": "a did not finish: deadline of 2s reached",
		"a did not start in datacenter local":                          "a did not start",
		"a: datacenter local failed: no such function":                 "a: this machine failed: no such function",
		"datacenter local has no workers":                              "this machine has no workers",
		"worker w1 in local was lost at 10:00:00":                      "worker w1 was lost at 10:00:00",
		"a did not start in datacenter local-2":                        "a did not start in datacenter local-2",
	} {
		require.Equal(t, want, WithoutLocal(message))
	}
}
