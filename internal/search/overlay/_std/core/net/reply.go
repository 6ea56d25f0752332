// Added to package net by windtunnel: how the host of a cluster pauses readers, and learns the stacks of writers.

package net

import (
	shm "internal/goos"
	"runtime"
)

// nodePauses has a channel for each connection whose reader is paused. The lock of nodeConnections guards it.
var nodePauses map[uint64]chan struct{}

// nodePause handles a FramePause from the host. With Port 1, it pauses the goroutine that next reads data from the
// connection; with Port 0, it ends that pause, even if the connection has been closed meanwhile.
func nodePause(f *shm.Frame) {
	nodeConnections.Lock()
	c, resumed := nodeConnections.all[f.Conn], nodePauses[f.Conn]
	begins := f.Port != 0 && c != nil && resumed == nil
	switch {
	case begins:
		if nodePauses == nil {
			nodePauses = map[uint64]chan struct{}{}
		}
		resumed = make(chan struct{})
		nodePauses[f.Conn] = resumed
	case f.Port == 0 && resumed != nil:
		delete(nodePauses, f.Conn)
		close(resumed)
	}
	nodeConnections.Unlock()
	if begins {
		c.in.mu.Lock()
		c.resumed = resumed
		c.in.mu.Unlock()
	}
}

// pauseReader blocks the goroutine that has just read data, if the host has paused the connection's reader. The caller
// holds q.mu, which is released during the pause. q.node is the queue's connection to another node, if it has one.
func (q *memoryQueue) pauseReader() {
	if q.node == nil || q.node.resumed == nil {
		return
	}
	resumed := q.node.resumed
	q.node.resumed = nil
	q.mu.Unlock()
	<-resumed
	q.mu.Lock()
}

// nodeStack is the call stack of a writer. It is deep enough to reach the program's own functions through a database
// driver and an ORM.
type nodeStack [48]uintptr

// maxNodeStacks is the number of stacks whose text a connection keeps.
const maxNodeStacks = 256

// sendCallers sends the writer's stack to the host, if the host has asked for stacks. The host asks in all runs of a
// test, because the run that collects details for a report would otherwise differ from the others. c.out is locked.
func (c *nodeConnection) sendCallers() {
	if c.stacks == nil {
		return
	}
	var stack nodeStack
	depth := runtime.Callers(2, stack[:])
	text := c.stacks[stack]
	if text == nil {
		frames := runtime.CallersFrames(append([]uintptr(nil), stack[:depth]...))
		for more := depth > 0; more; {
			var frame runtime.Frame
			frame, more = frames.Next()
			text = append(text, memoryNumber(frame.Line)+" "+frame.File+"\n"...)
		}
		if len(c.stacks) < maxNodeStacks {
			c.stacks[stack] = text
		}
	}
	c.send(shm.FrameCallers, 0, text)
}
