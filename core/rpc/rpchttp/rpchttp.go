package rpchttp

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
)

// method is the RPC method that carries HTTP requests.
const method = "http.request"

// Serve lets a handler respond to the HTTP requests that reach a node. It must be called before the node serves. The
// request's RemoteAddr is the client's node name.
func Serve(node *rpc.Node, handler http.Handler) {
	node.Handle(method, func(ctx context.Context, from core.Address, body []byte) ([]byte, error) {
		request, err := http.ReadRequest(bufio.NewReader(bytes.NewReader(body)))
		if err != nil {
			return nil, rpc.Errorf(rpc.Invalid, "malformed HTTP request: %v", err)
		}
		request.RemoteAddr = string(from)
		recorder := httptest.NewRecorder()
		handler.ServeHTTP(recorder, request.WithContext(ctx))
		response := recorder.Result()
		response.Request = request // a HEAD request gets a response without a body
		if response.ContentLength < 0 {
			response.ContentLength = int64(recorder.Body.Len())
		}
		var message bytes.Buffer
		if err := response.Write(&message); err != nil {
			return nil, rpc.Errorf(rpc.Internal, "write the HTTP response: %v", err)
		}
		return message.Bytes(), nil
	})
}

// Transport is an [http.RoundTripper] that sends each request to the node that the URL's host names. It may be used
// by any number of tasks of its node.
type Transport struct{ Node *rpc.Node }

// RoundTrip implements [http.RoundTripper].
func (t Transport) RoundTrip(request *http.Request) (*http.Response, error) {
	if request.URL.Scheme != "http" {
		return nil, errors.Join(closeBody(request),
			fmt.Errorf("rpchttp: scheme %q, must be http", request.URL.Scheme))
	}
	var message bytes.Buffer
	if err := request.Write(&message); err != nil { // Write closes the body
		return nil, fmt.Errorf("rpchttp: %w", err)
	}
	// Without the port the address would be a node name, which is reachable only while there is a connection.
	to := core.Address(net.JoinHostPort(request.URL.Hostname(), cmp.Or(request.URL.Port(), "80")))
	answer, err := t.Node.Call(request.Context(), to, core.Normal, method, message.Bytes())
	if err != nil {
		return nil, err
	}
	response, err := http.ReadResponse(bufio.NewReader(bytes.NewReader(answer)), request)
	if err != nil {
		return nil, fmt.Errorf("rpchttp: response of %s: %w", to, err)
	}
	return response, nil
}

func closeBody(request *http.Request) error {
	if request.Body == nil {
		return nil
	}
	return request.Body.Close()
}
