package transport

import (
	"errors"
	"net"
	"time"
)

// acceptPause is how long accepting pauses after an error, for example when the machine has no sockets left.
const acceptPause = 50 * time.Millisecond

// accept accepts connections until the endpoint closes.
func (e *endpoint) accept() {
	defer e.node.goroutines.Done()
	for {
		socket, err := e.listener.Accept()
		if err == nil {
			e.admit(socket)
			continue
		}
		if e.closing.Err() != nil || errors.Is(err, net.ErrClosed) {
			return
		}
		e.log.Warn("accept failed", "cause", err)
		select {
		case <-time.After(acceptPause):
		case <-e.closing.Done():
			return
		}
	}
}

// admit performs the handshake in a goroutine of its own, so that a slow peer does not delay other peers. It limits the
// number of connections, including connections that are still in their handshake.
func (e *endpoint) admit(socket net.Conn) {
	e.mu.Lock()
	crowded := len(e.conns)+e.handshaking >= e.node.config.Connections
	if !crowded {
		e.handshaking++
	}
	e.mu.Unlock()
	e.node.count.accepted.Add(1)
	if crowded {
		e.node.count.connectionsRefused.Add(1)
		if e.node.config.TLS != nil {
			_ = socket.Close() // sending the reason would need a TLS handshake, which costs too much
			return
		}
		reject(socket, errCrowded)
		return
	}
	e.node.goroutines.Add(1) // safe: the accepting goroutine is still counted
	go func() {
		defer e.node.goroutines.Done()
		_, err := e.greet(socket, e.hello, "")
		if err != nil && !errors.Is(err, errOtherProtocol) {
			e.node.count.acceptFailures.Add(1)
		}
		e.mu.Lock()
		e.handshaking--
		e.mu.Unlock()
	}()
}

// reject sends a dialler the reason for the refusal, if its socket accepts the few bytes in time.
func reject(socket net.Conn, cause error) {
	text := cause.Error()
	frame := append(header{kind: kindReject, length: uint32(len(text))}.append(nil), text...)
	_ = socket.SetDeadline(time.Now().Add(acceptPause))
	_, _ = socket.Write(frame)
	_ = socket.Close()
}
