package transport

import (
	"errors"
	"os"
	"runtime"
)

// write is the goroutine that writes to the connection. It writes the queued messages, the most urgent priority class
// first, with one system call for each batch.
func (c *conn) write() {
	defer c.endpoint.node.goroutines.Done()
	batch, buffer := newBatcher(c.hello.window), []byte(nil)
	for {
		buffer = batch.fill(buffer[:0])
		if len(buffer) > 0 {
			if _, err := c.net.Write(buffer); err != nil {
				c.end(ignoreLingerTimeout(err))
				return
			}
			c.wrote(batch, len(buffer))
			c.out.collect(batch, false)
			continue
		}
		idle, drained := c.out.collect(batch, true)
		if drained {
			c.closeWrite()
			return
		}
		if batch.control.ping { // Only idle connections ping, and thousands of them must not each hold a buffer.
			buffer = nil
			batch.releaseEmptyQueues()
		}
		if !idle {
			continue
		}
		select {
		case <-c.out.wake:
			runtime.Gosched() // lets goroutines that are about to send add to this batch
		case <-c.dead:
			return
		}
	}
}

// wrote updates the counters after a batch was written.
func (c *conn) wrote(batch *batcher, bytes int) {
	messages := 0
	for class := range batch.written {
		messages += batch.written[class].messages
	}
	count := &c.endpoint.node.count
	count.messagesSent.Add(uint64(messages))
	count.bytesSent.Add(uint64(bytes))
	count.writes.Add(1)
	c.sent.Store(true)
}

// closeWrite ends the stream after the last byte. The reader continues until the peer has closed its side, too:
// closing a socket with unread bytes would reset the connection and lose the last messages.
func (c *conn) closeWrite() {
	if socket, ok := c.net.(interface{ CloseWrite() error }); ok {
		_ = socket.CloseWrite()
		return
	}
	c.end(nil)
}

// ignoreLingerTimeout treats the expiry of Config.Linger, the time limit for writing after Close, as an orderly end.
// Counters.LostTail counts the messages that were not written.
func ignoreLingerTimeout(err error) error {
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return nil
	}
	return err
}
