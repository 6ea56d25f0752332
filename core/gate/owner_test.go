package gate

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
)

func TestAJobBelongsToWhoSubmittedIt(t *testing.T) {
	ann, ben := &core.Peer{Name: "ann", Role: "client"}, &core.Peer{Name: "ben", Role: "client"}
	gate := &core.Peer{Name: "gate", Role: "gate"}
	for _, c := range []struct {
		owner        string     // the client that has submitted the job
		peer         *core.Peer // the caller
		shared       Sharing    // what the gate lets clients do with other clients' jobs
		look, cancel bool       // whether the caller may see the job, and cancel it
	}{
		{"ann", ann, ShareNothing, true, true},
		{"ann", ben, ShareNothing, false, false},
		{"ann", ben, ShareLook, true, false},
		{"ann", ben, ShareCancel, true, true},
		{"ann", gate, ShareNothing, true, true}, // a gate's web pages show all jobs
		{"ann", nil, ShareNothing, true, true},  // no certificates
		{"", ben, ShareNothing, true, true},
	} {
		config := Config{SharedJobs: c.shared}
		for needed, allowed := range map[Sharing]bool{ShareLook: c.look, ShareCancel: c.cancel} {
			err := config.permit(owner{client: c.owner}, c.peer, needed)
			require.Equal(t, allowed, err == nil, "%+v", c)
			if !allowed {
				require.ErrorIs(t, err, rpc.NotPermitted)
				require.ErrorContains(t, err, "the job belongs to ann")
			}
		}
	}
}
