package guest

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// runUntilIdle runs the guest's tasks (its threads and processes) until all of them wait, and the host has collected
// all that they have sent. One task runs at a time, until it waits: that is its turn.
func (m *Machine) runUntilIdle() {
	for turns := 0; !m.Ended(); {
		for i := m.nextReady(); i >= 0 && !m.Ended(); i = m.nextReady() {
			m.giveTurn(i)
			turns++
			if turns%1000 == 0 && m.err == nil {
				m.err = m.checkTurns(turns)
			}
		}
		m.network.exchange()
		if !slices.ContainsFunc(m.tasks(), func(t task) bool { return t.state == ready }) {
			return
		}
	}
}

// maxTurns is how many turns the tasks of a guest may take at one moment of virtual time.
const maxTurns = 1_000_000

func (m *Machine) checkTurns(turns int) error {
	if turns >= maxTurns {
		return fmt.Errorf("the threads of %s have woken each other %d times without waiting for time or input",
			m.config.Program.Name, turns)
	}
	return m.ctx.Err()
}

// nextReady returns the task that runs next, or -1.
func (m *Machine) nextReady() int {
	// m.world is the memory that the host shares with the guest. Its field order is the state of a random number
	// generator, or 0 for round robin.
	tasks, from := m.tasks(), int(m.world.running)
	if m.world.order != 0 { // Start at a random task, as the library in trap/ does for a process's threads.
		m.world.order = m.world.order*lcgFactor + lcgIncrement
		from = int(m.world.order >> 33)
	}
	for step := 1; step <= len(tasks); step++ {
		if i := (from + step) % len(tasks); tasks[i].state == ready {
			return i
		}
	}
	return -1
}

// giveTurn lets a task run until it waits, or its process has exited. It may hand the turn on to other threads.
func (m *Machine) giveTurn(i int) {
	const futexWake = 1
	for continues := true; continues; continues = m.answerDelayQuery() {
		t := &m.world.tasks[i]
		pid := t.pid
		// Open the pidfd before the turn: a process whose parent ignores SIGCHLD vanishes as soon as it exits.
		m.pidfd(pid)
		m.world.running, t.state, t.turn = int32(i), ready, 1
		_, _, _ = unix.RawSyscall(unix.SYS_FUTEX, uintptr(unsafe.Pointer(&t.turn)), futexWake, 1)
		m.awaitTurnEnd(i, pid)
		i = int(m.world.running)
	}
}

// maxTurn is for how long a task may compute in one turn, and for how long it may wait in real time.
const maxTurn = 20 * time.Second

// awaitTurnEnd waits until the turn of task i ends, its process exits, or the guest fails.
func (m *Machine) awaitTurnEnd(i int, pid int32) {
	events := []unix.PollFd{
		{Fd: int32(m.turnEndPipe), Events: unix.POLLIN},
		{Fd: int32(m.pidfd(pid)), Events: unix.POLLIN},
	}
	var stall stall
	for m.err == nil {
		n, err := poll(events)
		switch {
		case errors.Is(err, unix.EINTR):
		case err != nil:
			m.err = os.NewSyscallError("poll", err)
		case n == 0:
			m.err = errors.Join(m.ctx.Err(), stall.check(m.config.Program.Name, cpuTime(pid)))
		case events[0].Revents&unix.POLLIN != 0:
			var signal byte
			_, _, _ = unix.RawSyscall(unix.SYS_READ, uintptr(m.turnEndPipe), uintptr(unsafe.Pointer(&signal)), 1)
			return
		case events[1].Revents != 0:
			m.noteExit(i, pid)
			return
		default: // the pipe is closed a moment before the last process has exited
			events[0].Fd = -1
		}
	}
}

// poll waits for up to about a second. It spends the first 5 ms in a raw system call, because most turns take
// microseconds, and Go's scheduler would spend longer than that on handing the processor to another thread and back.
func poll(events []unix.PollFd) (int, error) {
	limit := unix.NsecToTimespec(5e6)
	n, _, errno := unix.RawSyscall6(unix.SYS_PPOLL, uintptr(unsafe.Pointer(&events[0])), uintptr(len(events)),
		uintptr(unsafe.Pointer(&limit)), 0, 0, 0)
	if errno == 0 && n > 0 {
		return int(n), nil
	}
	return unix.Poll(events, int(time.Second.Milliseconds()))
}

// stall watches a turn that takes long, and fails the guest if the task hangs. A busy machine alone never causes that.
type stall struct {
	seconds, idle int           // the seconds since the turn began, and since the process last used the CPU
	first, latest time.Duration // the CPU time of the process at the first and at the latest check
}

// check is called once a second.
func (s *stall) check(program string, used time.Duration) error {
	if s.seconds == 0 {
		s.first = used
	}
	s.seconds++
	s.idle++
	if used != s.latest {
		s.latest, s.idle = used, 0
	}
	switch {
	case used-s.first > maxTurn:
		return fmt.Errorf("%s has computed for %v without waiting: its work is too slow, or a thread waits for "+
			"another one in a loop, as for a spin lock; only one runs at a time, so give it a single thread or turn "+
			"off its busy waiting", program, maxTurn)
	case time.Duration(s.idle)*time.Second > maxTurn:
		return fmt.Errorf("%s has waited for %v in real time, by a call that cannot be simulated", program, maxTurn)
	}
	return nil
}

// cpuTime returns the CPU time that a process has used, or 0. The clock comes from clock_getcpuclockid(3).
func cpuTime(pid int32) time.Duration {
	var used unix.Timespec
	_ = unix.ClockGettime(^pid<<3|2, &used)
	return time.Duration(used.Nano())
}

func (m *Machine) pidfd(pid int32) int {
	if fd, ok := m.pidfds[pid]; ok {
		return fd
	}
	fd, err := unix.PidfdOpen(int(pid), 0)
	if err != nil {
		m.err = fmt.Errorf("servers need Linux 5.3 or later: %w", os.NewSyscallError("pidfd_open", err))
		return -1
	}
	m.pidfds[pid] = fd
	return fd
}

// noteExit frees the tasks of a process that has exited in a task's turn, and wakes its parent.
func (m *Machine) noteExit(i int, pid int32) {
	_ = unix.Close(m.pidfds[pid])
	delete(m.pidfds, pid)
	parent := m.world.tasks[i].parent
	m.world.tasks[i].state = taskUnused
	for j, t := range m.tasks() {
		if t.pid == pid && t.state != taskUnused {
			m.world.tasks[j].state = taskUnused
			if !t.isThread {
				parent = t.parent
			}
		}
	}
	for j, t := range m.tasks() {
		if t.id == parent && t.state != taskUnused {
			m.world.tasks[j].state, m.world.tasks[j].endedChild = ready, pid
			return
		}
	}
	for j, t := range m.tasks() { // The process was an orphan, and other tasks may wait for its pipes to close.
		if t.state == waiting && t.waitsFor == awaitsDescriptors {
			m.world.tasks[j].state = ready
		}
	}
}
