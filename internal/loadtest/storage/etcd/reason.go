package etcd

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/windtunnel/windtunnel/core/ledger"
)

// connections watches the gRPC calls to the members of the cluster. It remembers why the last call could not connect,
// because etcd's client reports only that the deadline was exceeded.
type connections struct {
	members   int                    // the number of members
	slowCalls chan struct{}          // signals that a call has lasted for slowCall; avoidStalled receives from it
	failure   atomic.Pointer[string] // why the last call could not connect; nil if it could
	opening   atomic.Bool            // the client is being created: see observe
}

// observe is a gRPC interceptor that sees each single try of etcd's client. A client with a password requests a token
// when it is created, and would fail if etcd is unreachable then. To make the client wait for etcd instead, observe
// replies that authentication is disabled. The client requests a token again when etcd refuses its first call.
func (c *connections) observe(
	ctx context.Context, method string, request, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker,
	options ...grpc.CallOption,
) error {
	defer time.AfterFunc(slowCall, c.reportSlow).Stop()
	err := c.callMember(clientv3.WithRequireLeader(ctx), func(ctx context.Context) error {
		return invoke(ctx, method, request, reply, conn, options...)
	})
	switch code := status.Code(err); {
	case code == codes.DeadlineExceeded, code == codes.Unavailable:
		reason := connectionFailure(status.Convert(err).Message())
		c.failure.Store(&reason)
		if c.opening.Load() {
			return rpctypes.ErrGRPCAuthNotEnabled
		}
	case code != codes.Canceled:
		c.failure.Store(nil)
	}
	return err
}

// callMember retries a call on the next member while members reply that they have no leader. The call must require a
// leader: a member that is cut off then refuses it at once and without effect, instead of letting it time out. etcd's
// client retries only reads in this way.
func (c *connections) callMember(ctx context.Context, call func(context.Context) error) error {
	for tries := 1; ; tries++ {
		err := call(ctx)
		if tries >= roundsOfMembers*c.members || !errors.Is(rpctypes.Error(err), rpctypes.ErrNoLeader) {
			return err
		}
	}
}

// roundsOfMembers is the number of tries per member. Concurrent calls also advance the round-robin, so a single round
// may miss a member.
const roundsOfMembers = 2

// connectionFailure extracts the cause from a gRPC message about a failed connection. It returns "" for other messages.
func connectionFailure(message string) string {
	_, quoted, found := strings.Cut(message, "connection error: desc = ")
	if !found { // the first write has failed, for example
		_, quoted, found = strings.Cut(message, "latest balancer error: ")
	}
	if !found {
		return ""
	}
	reason, err := strconv.Unquote(quoted)
	if err != nil {
		reason = quoted
	}
	for _, layer := range []string{
		"transport: Error while dialing: ", "transport: authentication handshake failed: ",
		"error reading server preface: ",
	} {
		reason = strings.TrimPrefix(reason, layer)
	}
	// A connection that the server closes gives any of these errors, depending on how much was written before.
	for _, end := range []string{
		"EOF", "connection reset by peer", "broken pipe",
		"forcibly closed by the remote host.", "aborted by the software in your host machine.", // Windows
	} {
		if strings.HasSuffix(reason, end) {
			return "it closes the connection at once: TLS is needed if its addresses begin with https, and only then"
		}
	}
	return reason
}

// connectionError says why there is no connection.
type connectionError struct {
	reason string
	err    error
}

func (e *connectionError) Error() string { return "ledger: no connection to etcd: " + e.reason }

func (e *connectionError) Unwrap() error { return e.err }

// explain makes the error of a full cluster match ledger.ErrFull, and names the cause if there is no connection.
func (c *connections) explain(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, rpctypes.ErrNoSpace):
		return fmt.Errorf("%w: etcd has reached its --quota-backend-bytes: %w", ledger.ErrFull, err)
	case errors.Is(err, context.DeadlineExceeded):
		if reason := c.failure.Load(); reason != nil && *reason != "" {
			return &connectionError{*reason, err}
		}
	}
	return fmt.Errorf("ledger: etcd: %w", err)
}
