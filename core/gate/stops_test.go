package gate

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/protocol"
)

type rightsByClient map[string]Rights

func (p rightsByClient) Rights(client string) Rights { return p[client] }

// A stop order is a cancellation that managers hold until a gate has stored it. Order.AppliesTo must agree with the
// gate's own permission check, for each sharing setting, owner of the job, and client.
func TestAStopOrderAppliesExactlyToTheJobsThatItsClientMayCancel(t *testing.T) {
	teams := rightsByClient{"ann": {Group: "shop"}, "bob": {Group: "shop"}, "eve": {Group: "ads"}, "op": {All: true}}
	for _, c := range []Config{{}, {SharedJobs: ShareLook}, {SharedJobs: ShareCancel}, {Policy: teams}} {
		for _, of := range []owner{{}, {client: "ann"}, {"ann", "shop"}, {"ann", "ads"}, {client: "gone"}} {
			for _, client := range []string{"ann", "bob", "eve", "op", "stranger"} {
				peer := &core.Peer{Name: client, Role: "client"}
				binds := c.orderOf(&protocol.Cancel{}, peer).AppliesTo(c.stopOwner(of))
				require.Equal(t, c.permit(of, peer, ShareCancel) == nil, binds, "%s, a job of %v", client, of)
			}
		}
	}
}
