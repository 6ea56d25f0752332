package transport

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/errno"
)

// reason returns a short text that says why no connection could be made, for the Reason of a core.UnreachableError.
func (e *endpoint) reason(err error, r *route) string {
	var (
		name   *net.DNSError
		number syscall.Errno
	)
	switch {
	case errors.As(err, &name) && name.IsNotFound:
		return name.Err
	case errors.As(err, &name):
		return "the lookup of the name failed: " + name.Err
	case errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, context.DeadlineExceeded):
		return fmt.Sprintf("no response within %v%s", e.node.config.HandshakeTimeout, r.awaited())
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return "the connection was closed without a response"
	case errors.As(err, &number):
		return errno.Text(number)
	}
	return err.Error()
}

// awaited returns the words after "no response" that name the stage of a dial. r may be nil.
func (r *route) awaited() string {
	if r == nil {
		return ""
	}
	return [...]string{stageLookup: " to the lookup of the name", stageHandshake: " to the handshake"}[r.stage.Load()]
}

// waitError is the error of a Send whose context ended while a connection was being made.
func (e *endpoint) waitError(to core.Address, cause error) error {
	if errors.Is(cause, context.DeadlineExceeded) {
		e.mu.RLock()
		defer e.mu.RUnlock()
		return &core.UnreachableError{Address: to, Reason: "no response in time" + e.routes[to].awaited(), Cause: cause}
	}
	return cause
}

// foreignError says that a peer speaks another protocol.
type foreignError struct {
	Protocol string // "HTTP", "TLS", or the first bytes that it sent
}

func (e *foreignError) Error() string {
	return fmt.Sprintf("the peer speaks %s, not the protocol of package transport", e.Protocol)
}

// Is matches errProtocol.
func (e *foreignError) Is(target error) bool { return target == errProtocol }

// identifyForeign identifies the protocol of a peer whose first bytes are not a frame.
func identifyForeign(first []byte) *foreignError {
	text := string(first)
	known := []struct{ prefix, protocol string }{
		{"GET ", "HTTP"}, {"HEAD ", "HTTP"}, {"POST ", "HTTP"}, {"PUT ", "HTTP"}, {"DELETE ", "HTTP"},
		{"OPTIONS ", "HTTP"}, {"PATCH ", "HTTP"}, {"CONNECT ", "HTTP"}, {"HTTP/", "HTTP"}, {"PRI * ", "HTTP/2"},
		{"\x16\x03", "TLS"}, {"\x15\x03", "TLS"}, {"SSH-", "SSH"},
	}
	for _, k := range known {
		if strings.HasPrefix(text, k.prefix) {
			return &foreignError{Protocol: k.protocol}
		}
	}
	return &foreignError{Protocol: fmt.Sprintf("something that begins with %q", text)}
}

const notHTTP = "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\r\n" +
	"This port is for the nodes of a cluster. It does not speak HTTP.\n"

// answerForeign responds to an HTTP request with the reason why it fails. It reads the rest of the request, because
// closing the socket with unread data could reset the connection before the client has read the response.
func answerForeign(socket net.Conn, err error) {
	var peer *foreignError
	if !errors.As(err, &peer) || peer.Protocol != "HTTP" {
		return
	}
	if _, err := io.WriteString(socket, notHTTP); err != nil {
		return
	}
	if tcp, ok := socket.(*net.TCPConn); ok {
		_ = tcp.CloseWrite()
	}
	_ = socket.SetReadDeadline(time.Now().Add(acceptPause))
	_, _ = io.CopyN(io.Discard, socket, 64<<10)
}
