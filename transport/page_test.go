package transport

import (
	"fmt"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTheProtocolPageHasTheNumbersOfTheCode(t *testing.T) {
	page, err := os.ReadFile("../docs/internals/protocol.md")
	require.NoError(t, err)
	for _, line := range []string{
		fmt.Sprintf("| %d | hello |", kindHello), fmt.Sprintf("| %d | reject |", kindReject),
		fmt.Sprintf("| %d | ping |", kindPing), fmt.Sprintf("| %d | pong |", kindPong),
		fmt.Sprintf("| %d | window |", kindWindow), fmt.Sprintf("| %d | whole |", kindWhole),
		fmt.Sprintf("| %d | begin |", kindBegin), fmt.Sprintf("| %d | part |", kindPart),
		fmt.Sprintf("| %d | turn |", kindTurn), fmt.Sprintf("The protocol has version %d.", versionHigh),
		fmt.Sprintf("costs its length and %d bytes", messageCost),
	} {
		require.Contains(t, string(page), line)
	}
}
