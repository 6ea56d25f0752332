// Added to package runtime by windtunnel: this process is a node of a simulated cluster. The process that started it,
// the host, lets it run until a moment of virtual time, and carries what nodes send to each other.
//
// No message arrives sooner than the network's latency, so a node runs alone for such a window (conservative
// lookahead). One goroutine sleeps until its end, notifies the host, and waits. Nothing else runs meanwhile.

package runtime

import (
	shm "internal/goos"
	"unsafe"
)

const (
	seededNodePolls = 1e6   // ns between two checks for work that other processes do in real time
	seededNodeWatch = 100e3 // µs between two checks by the monitor thread

	seededNodeProcessors = 2 // what NumCPU returns on a node
)

var seededNode *shm.Node // nil if this process is not a node

// seededDeliver receives frames from other nodes. Package net sets it.
//
//go:linkname seededDeliver
var seededDeliver func(*shm.Frame, []byte)

// seededSignalled receives signals. Package syscall sets it.
//
//go:linkname seededSignalled
var seededSignalled func(signal uint64)

// seededNodeBegin is called when all packages are initialised, before the main function.
func seededNodeBegin() {
	if seededNode == nil {
		return
	}
	if seededNode.Program != 0 { // an ordinary program, and not a test binary
		seededBegin()
		getg().seeded.runner = false // Unlike the goroutine that starts tests, main may be delayed.
	}
	seededStartServing()
}

// seededServes reports whether the goroutine of seededServe has been started.
var seededServes bool

// seededStartServing lets the node take part in the cluster, unless it does already.
func seededStartServing() {
	if !seededServes {
		seededServes = true
		go seededServe()
	}
}

// seededTagged puts the node's tag, if any, into the top byte of a goroutine's ID, so that IDs differ between nodes.
func seededTagged(id uint32) uint32 {
	if seededNode == nil || seededNode.Tag == 0 {
		return id
	}
	return id&(1<<24-1) | uint32(seededNode.Tag)<<24
}

// seededServe makes the node run in the windows of virtual time that the host grants.
func seededServe() {
	node, gp := seededNode, getg()
	gp.seeded.exempt = true // This goroutine is never delayed.
	for {
		seededSleepUntil(node.Until)
		if !seededExchange(gp.bubble) {
			return // the bubble then finds that all goroutines wait for ever
		}
		for at := uint64(0); at < node.Received; {
			frame := (*shm.Frame)(unsafe.Pointer(&node.Inbox[at]))
			at += uint64(unsafe.Sizeof(*frame))
			data := node.Inbox[at : at+frame.Size]
			at += (frame.Size + 7) &^ 7
			seededSleepUntil(frame.At)
			switch {
			case frame.Kind == shm.FrameSignal && seededSignalled != nil:
				seededSignalled(frame.Port)
			case frame.Kind != shm.FrameSignal && seededDeliver != nil:
				seededDeliver(frame, data)
			case frame.Kind == shm.FrameDial: // Nothing listens before package net is initialised.
				seededSend(&shm.Frame{Kind: shm.FrameRefused, Conn: frame.Conn, Peer: frame.Peer}, nil)
			}
		}
	}
}

func seededSleepUntil(t uint64) {
	if wait := int64(t) - getg().bubble.now; wait > 0 {
		timeSleep(wait)
	}
}

// seededExchange notifies the host that the node has run until the end of its window, and waits for the next window. It
// returns false if there is none.
func seededExchange(b *synctestBubble) bool {
	node := seededNode
	node.Next = seededNext(b)
	seededWatchPolling(b) // tells the host of a goroutine that keeps the node busy
	seededAwaitWindow(node)
	lock(&b.mu)
	paused := int64(node.Now) > b.now
	b.now = max(b.now, int64(node.Now))
	unlock(&b.mu)
	if paused {
		Gosched() // timers that were due meanwhile fire in the next step
	}
	return node.Stuck == 0 // The host sets Stuck if nothing will ever happen in the cluster.
}

// seededNext returns the time of the next event in this process, assuming that no frame arrives.
func seededNext(b *synctestBubble) uint64 {
	if !b.seeded.runnable.empty() {
		return uint64(b.now)
	}
	lock(&b.mu)
	next := uint64(b.timers.wakeTime())
	unlock(&b.mu)
	if next == 0 {
		next = 1<<64 - 1
	}
	if seededOthers() { // The program may wait for other processes.
		next = min(next, uint64(b.now+seededNodePolls))
	}
	return max(next, uint64(b.now))
}

// seededSend leaves a frame where the host finds it when the node waits, or has died.
//
//go:linkname seededSend
func seededSend(frame *shm.Frame, data []byte) {
	if !seededSecondModel() { // true when replaying a failure that an earlier version of the simulation has recorded
		seededStartServing() // A package that is being initialised may wait for the reply.
	}
	node, size := seededNode, uint64(unsafe.Sizeof(*frame))
	frame.At, frame.Size = uint64(seeded.bubble.now), uint64(len(data))
	frame.Thread, frame.Parent = uint64(getg().seeded.id), uint64(getg().seeded.parent)
	if node.Sent+size+frame.Size+8 > shm.MaxFrameBytes {
		throw("windtunnel: this node sends more than 128 MiB within a millisecond")
	}
	*(*shm.Frame)(unsafe.Pointer(&node.Outbox[node.Sent])) = *frame
	copy(node.Outbox[node.Sent+size:], data)
	node.Sent += size + (frame.Size+7)&^7
}

// seededAddress returns the node's IPv4 address, or 0 if the process is not a node.
//
//go:linkname seededAddress
func seededAddress() uint32 {
	if seededNode == nil {
		return 0
	}
	return uint32(seededNode.Address)
}

// seededNodeMemory returns the memory that the node shares with the host, or nil if the process is not a node.
//
//go:linkname seededNodeMemory
func seededNodeMemory() *shm.Node { return seededNode }

// seededPid returns the simulated process ID of a node, or 0 if the process is not a node.
//
//go:linkname seededPid
//go:nosplit
func seededPid() int {
	if seededNode == nil {
		return 0
	}
	return int(seededNode.Pid)
}

// seededHostname returns the name of the node's machine, or "" if the process is not a node.
//
//go:linkname seededHostname
//go:nosplit
func seededHostname() string {
	if seededNode == nil {
		return ""
	}
	return unsafe.String(&seededNode.Name[0], seededNode.NameLen)
}
