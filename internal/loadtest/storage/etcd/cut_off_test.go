package etcd

import (
	"context"
	"net"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/windtunnel/windtunnel/core/ledger"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// member is a fake member of an etcd cluster, with as much behavior as a commit needs. A member that is cut off from
// the cluster refuses calls that require a leader, and does not respond to other calls.
type member struct {
	etcdserverpb.UnimplementedKVServer
	cutOff  bool
	stalled atomic.Bool // its disk hangs: it accepts every call, but never responds
	calls   atomic.Int32
}

func (m *member) check(ctx context.Context) error {
	m.calls.Add(1)
	if m.stalled.Load() {
		<-ctx.Done()
		return ctx.Err()
	}
	if !m.cutOff {
		return nil
	}
	if headers, _ := metadata.FromIncomingContext(ctx); len(headers.Get(rpctypes.MetadataRequireLeaderKey)) > 0 {
		return rpctypes.ErrGRPCNoLeader
	}
	<-ctx.Done()
	return ctx.Err()
}

func (m *member) Range(ctx context.Context, _ *etcdserverpb.RangeRequest) (*etcdserverpb.RangeResponse, error) {
	return &etcdserverpb.RangeResponse{Header: &etcdserverpb.ResponseHeader{}}, m.check(ctx)
}

func (m *member) Txn(ctx context.Context, _ *etcdserverpb.TxnRequest) (*etcdserverpb.TxnResponse, error) {
	return &etcdserverpb.TxnResponse{Header: &etcdserverpb.ResponseHeader{}, Succeeded: true}, m.check(ctx)
}

// A majority of the members works, so the ledger must work too. The member at the first address hangs: its kernel
// accepts connections, but nothing responds.
func TestAMemberThatHangsOrIsCutOffDelaysNothing(t *testing.T) {
	hung, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = hung.Close() })
	members, endpoints := []*member{{}, {}, {cutOff: true}, {}}, []string{hung.Addr().String()}
	for _, m := range members {
		endpoints = append(endpoints, m.serve(t))
	}
	l, err := Open(Config{Endpoints: endpoints})
	require.NoError(t, err)
	defer func() { _ = l.Close() }()
	token, err := l.Claim(t.Context())
	require.NoError(t, err)
	for members[2].calls.Load() < 3 { // its connection may be the last to be made
		require.NoError(t, l.Commit(t.Context(), token, []ledger.Change{{Key: "k", Value: []byte("v")}}))
	}
}

// serve starts the member, and returns its address.
func (m *member) serve(t *testing.T) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	server := grpc.NewServer()
	etcdserverpb.RegisterKVServer(server, m)
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)
	return listener.Addr().String()
}

func TestAStalledMemberIsAvoidedUntilItResponds(t *testing.T) {
	need.RealTime(t)
	slow := &member{}
	slow.stalled.Store(true)
	all := []string{slow.serve(t), new(member).serve(t), new(member).serve(t)}
	l, err := Open(Config{Endpoints: all})
	require.NoError(t, err)
	defer func() { _ = l.Close() }()
	for _, want := range [][]string{all[1:], all} {
		require.Eventually(t, func() bool {
			_, _ = l.Claim(t.Context())
			return slices.Equal(want, l.client.Endpoints())
		}, time.Minute, 50*time.Millisecond)
		slow.stalled.Store(false)
	}
}
