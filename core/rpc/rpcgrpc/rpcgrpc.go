package rpcgrpc

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/wire"
)

// Server registers services at a node. Register them before the node starts to serve.
type Server struct{ Node *rpc.Node }

// RegisterService implements [grpc.ServiceRegistrar].
func (s Server) RegisterService(service *grpc.ServiceDesc, implementation any) {
	for _, method := range service.Methods {
		s.Node.Handle(fullName(service, method.MethodName), func(
			ctx context.Context, _ core.Address, body []byte,
		) ([]byte, error) {
			return handle(ctx, method, implementation, body)
		})
	}
	for _, stream := range service.Streams {
		s.Node.Handle(fullName(service, stream.StreamName), refuseStream)
	}
}

var errStreams = status.Error(codes.Unimplemented, "rpcgrpc has no streams")

func refuseStream(context.Context, core.Address, []byte) ([]byte, error) {
	return encodeReply(nil, errStreams)
}

func fullName(service *grpc.ServiceDesc, method string) string {
	return nameOf("/" + service.ServiceName + "/" + method)
}

// nameOf converts a gRPC method name to a name for package rpc, which allows 64 bytes. A longer name becomes its hash,
// followed by its last 48 bytes.
func nameOf(method string) string {
	const limit, digits = 64, 16
	if len(method) <= limit {
		return method
	}
	hash := fnv.New64a()
	_, _ = hash.Write([]byte(method)) // documented never to fail
	return fmt.Sprintf("%0*x", digits, hash.Sum64()) + method[len(method)-(limit-digits):]
}

func handle(ctx context.Context, method grpc.MethodDesc, implementation any, body []byte) ([]byte, error) {
	var call request
	if err := wire.Unmarshal(body, &call); err != nil || len(call.Metadata)%2 != 0 {
		return nil, rpc.Errorf(rpc.Invalid, "malformed gRPC call")
	}
	ctx = metadata.NewIncomingContext(ctx, metadata.Pairs(call.Metadata...))
	decode := func(message any) error { return unmarshal(call.Message, message) }
	return encodeReply(method.Handler(implementation, ctx, decode, nil))
}

// encodeReply encodes what a service returned.
func encodeReply(message any, err error) ([]byte, error) {
	var r reply
	if err != nil {
		r.Status, err = marshal(statusOf(err).Proto())
	} else {
		r.Message, err = marshal(message)
	}
	if err != nil {
		return nil, rpc.Errorf(rpc.Internal, "%v", err)
	}
	return wire.Marshal(&r), nil
}

// statusOf returns the status that grpc-go sends for a service's error: the end of a context has its own codes.
func statusOf(err error) *status.Status {
	if s, ok := status.FromError(err); ok {
		return s
	}
	return status.FromContextError(err)
}

// Conn is a client's connection to the services of a node. It may be used by any number of tasks of its own node.
type Conn struct {
	Node *rpc.Node    // the client's node
	To   core.Address // the server's address
}

// Invoke implements [grpc.ClientConnInterface].
func (c Conn) Invoke(ctx context.Context, method string, args, result any, _ ...grpc.CallOption) error {
	message, err := marshal(args)
	if err != nil {
		return status.Error(codes.Internal, err.Error())
	}
	md, _ := metadata.FromOutgoingContext(ctx)
	call := request{Metadata: sortedPairs(md), Message: message}
	body, err := c.Node.Call(ctx, c.To, core.Normal, nameOf(method), wire.Marshal(&call))
	if err != nil {
		return status.Error(codeOf(err), err.Error())
	}
	var r reply
	if err := wire.Unmarshal(body, &r); err != nil {
		return status.Error(codes.Internal, err.Error())
	}
	if len(r.Status) > 0 {
		failed := status.New(codes.Unknown, "").Proto()
		if err := proto.Unmarshal(r.Status, failed); err != nil {
			return status.Error(codes.Internal, err.Error())
		}
		return status.ErrorProto(failed)
	}
	if err := unmarshal(r.Message, result); err != nil {
		return status.Error(codes.Internal, err.Error())
	}
	return nil
}

// NewStream implements [grpc.ClientConnInterface]. It returns an Unimplemented error.
func (c Conn) NewStream(
	context.Context, *grpc.StreamDesc, string, ...grpc.CallOption,
) (grpc.ClientStream, error) {
	return nil, errStreams
}

// codeOf is the code that grpc-go would give a call that had no response from its service.
func codeOf(err error) codes.Code {
	switch {
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, rpc.Deadline):
		return codes.DeadlineExceeded
	case errors.Is(err, context.Canceled), errors.Is(err, rpc.Cancelled):
		return codes.Canceled
	case errors.Is(err, rpc.UnknownMethod):
		return codes.Unimplemented
	case errors.Is(err, rpc.Busy), errors.Is(err, core.ErrTooLarge):
		return codes.ResourceExhausted
	case errors.Is(err, rpc.Invalid), errors.Is(err, rpc.Internal):
		return codes.Internal
	}
	return codes.Unavailable
}

func marshal(message any) ([]byte, error) {
	m, ok := message.(proto.Message)
	if !ok {
		return nil, fmt.Errorf("rpcgrpc: %T is no protocol buffer", message)
	}
	return proto.MarshalOptions{Deterministic: true}.Marshal(m)
}

func unmarshal(body []byte, message any) error {
	m, ok := message.(proto.Message)
	if !ok {
		return fmt.Errorf("rpcgrpc: %T is no protocol buffer", message)
	}
	return proto.Unmarshal(body, m)
}
