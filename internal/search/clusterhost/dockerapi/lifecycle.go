package dockerapi

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// serveStart handles Docker's request to start a container. Like the other serve methods in this file, it implements
// one endpoint of the Docker Engine API with simulated nodes.
func (e *Engine) serveStart(r *request, c *container) error {
	if c.isUp() {
		r.replyEmpty(http.StatusNotModified)
		return nil
	}
	return r.done(e.start(c))
}

// done responds that a request has succeeded, unless there is an error.
func (r *request) done(err error) error {
	if err == nil {
		r.replyEmpty(http.StatusNoContent)
	}
	return err
}

// start starts the server of a container. As in Docker, it is not an error if the server exits at once.
func (e *Engine) start(c *container) error {
	if c.starts > 0 && c.hasVolatileData() {
		return refuse("starting a container again whose data is on a tmpfs")
	}
	if err := e.publishPorts(c); err != nil {
		return err
	}
	var err error
	isFirst := c.address == ""
	if isFirst {
		err = e.prepare(c)
	}
	code, exits := errors.AsType[Exit](err)
	if err != nil && !exits {
		e.unpublishPorts(c)
		return err
	}
	c.state, c.started, c.signalled, c.exitCode = running, e.host.Now(), false, 0
	c.starts++
	e.watchHealth(c)
	switch {
	case exits:
		e.exit(c, int(code))
	case c.node == "" || e.host.Start(c.node): // the cleanup container of testcontainers has no node
		e.printStart(c)
	}
	return nil
}

// Exited notes that the server of a node has ended, and that no fault is the cause.
func (e *Engine) Exited(node string, code int) {
	for _, c := range slices.Clone(e.containers) {
		if c.node == node && c.isUp() {
			e.readOutput(c)
			e.exit(c, code)
		}
	}
	e.tasks.run()
}

// exit records that the server of a container has exited, and removes the container if it has AutoRemove.
func (e *Engine) exit(c *container, code int) {
	e.unpublishPorts(c)
	c.state, c.exitCode, c.finished = exited, code, e.host.Now()
	if policy := c.hostSettings.RestartPolicy.Name; !c.signalled && policy != "" && policy != "no" {
		e.noteRefusal(refuse("the restart policy %s, after an exit of %s", policy, c.image.Name))
	}
	if code != 0 && !c.signalled && len(e.exits) < maxReported {
		e.exits = append(e.exits,
			fmt.Sprintf("a container of %s has exited with code %d: %s", c.image.Name, code, c.logTail()))
	}
	if c.hostSettings.AutoRemove {
		e.remove(c)
	}
}

func (e *Engine) remove(c *container) {
	if c.address != "" && c.state != removed {
		e.host.Remove(c.node)
	}
	c.state = removed
	e.containers = slices.DeleteFunc(e.containers, func(other *container) bool { return other == c })
}

// signals lists the signals that a test may send, with their numbers on Linux.
var signals = map[string]syscall.Signal{
	"HUP": 1, "INT": 2, "QUIT": 3, "KILL": 9, "USR1": 10, "USR2": 12, "TERM": 15, "WINCH": 28,
}

func parseSignal(name string) (syscall.Signal, error) {
	for known, signal := range signals {
		if strings.TrimPrefix(strings.ToUpper(name), "SIG") == known || name == strconv.Itoa(int(signal)) {
			return signal, nil
		}
	}
	return 0, refuse("the signal %s", name)
}

// signal sends a signal to the server of a container that is up.
func (e *Engine) signal(c *container, signal syscall.Signal) {
	// Servers ignore SIGWINCH. The Expire method of dockertest relies on this to keep them running.
	if signal == signals["WINCH"] {
		return
	}
	c.signalled = true
	if c.node == "" {
		e.exit(c, 0)
		return
	}
	if c.state == paused {
		e.freeze(c, running)
	}
	e.host.Signal(c.node, signal)
}

// awaitExit returns when the container's running server has exited, or at the deadline unless it is zero. It reports
// whether the server has exited.
func (e *Engine) awaitExit(c *container, deadline time.Time) (hasEnded bool) {
	life := c.starts
	ended := func() bool { return !c.isUp() || c.starts != life }
	return !e.tasks.awaitUntil(deadline, ended) || ended()
}

func (e *Engine) kill(c *container) {
	e.signal(c, syscall.SIGKILL)
	e.awaitExit(c, time.Time{})
}

// stop asks the server to end, and kills it after the stop timeout of the request or the container, 10 s by default.
func (e *Engine) stop(r *request, c *container) error {
	usual := "TERM"
	if c.image.Product.StopsBySIGINT {
		usual = "INT"
	}
	signal, err := parseSignal(cmp.Or(r.query("signal"), c.config.StopSignal, usual))
	if err != nil {
		return err
	}
	seconds := 10
	if given, err := strconv.Atoi(r.query("t")); err == nil {
		seconds = given
	} else if c.config.StopTimeout != nil {
		seconds = *c.config.StopTimeout
	}
	var deadline time.Time
	if seconds >= 0 && seconds <= math.MaxInt32 {
		deadline = e.host.Now().Add(time.Duration(seconds) * time.Second)
	}
	e.signal(c, signal)
	if !e.awaitExit(c, deadline) {
		e.kill(c)
	}
	return nil
}

func (e *Engine) serveStop(r *request, c *container) error {
	if !c.isUp() {
		r.replyEmpty(http.StatusNotModified)
		return nil
	}
	return r.done(e.stop(r, c))
}

func (e *Engine) serveRestart(r *request, c *container) error {
	if c.isUp() {
		removes := c.hostSettings.AutoRemove
		c.hostSettings.AutoRemove = false
		err := e.stop(r, c)
		c.hostSettings.AutoRemove = removes
		if err != nil {
			return err
		}
	}
	if c.state != exited && c.state != created { // Another request has started or removed the container.
		return failure(http.StatusInternalServerError, "container %s is %s", c.id, c.state)
	}
	return r.done(e.start(c))
}

func (e *Engine) serveKill(r *request, c *container) error {
	signal, err := parseSignal(cmp.Or(r.query("signal"), "KILL"))
	switch {
	case err != nil:
	case !c.isUp():
		err = notRunning(c)
	case signal == syscall.SIGKILL:
		e.kill(c)
	default:
		e.signal(c, signal)
	}
	return r.done(err)
}

func notRunning(c *container) error {
	return failure(http.StatusConflict, "container %s is not running", c.id)
}

func (e *Engine) servePause(r *request, c *container) error {
	if c.state != running {
		return failure(http.StatusInternalServerError, "container %s is not running", c.id)
	}
	e.freeze(c, paused)
	return r.done(nil)
}

func (e *Engine) serveUnpause(r *request, c *container) error {
	if c.state != paused {
		return failure(http.StatusInternalServerError, "container %s is not paused", c.id)
	}
	e.freeze(c, running)
	return r.done(nil)
}

// freeze pauses or resumes a container; s is paused or running.
func (e *Engine) freeze(c *container, s state) {
	c.state = s
	if c.node != "" {
		e.host.Freeze(c.node, s == paused)
	}
}

// serveWait responds with the exit code when the container has stopped or is removed. It sends the response header at
// once, because clients wait for the header before they start the container.
func (e *Engine) serveWait(r *request, c *container) error {
	finished := c.finished
	condition := map[string]func() bool{
		"not-running": func() bool { return !c.isUp() },
		"next-exit":   func() bool { return c.finished != finished || c.state == removed },
		"removed":     func() bool { return c.state == removed },
	}[cmp.Or(r.query("condition"), "not-running")]
	if condition == nil {
		return failure(http.StatusBadRequest, "invalid condition: %q", r.query("condition"))
	}
	r.sendHeader(http.StatusOK, closeHeader+"Content-Type: application/json\r\n")
	e.tasks.await(condition)
	fmt.Fprintf(r.conn, "{\"StatusCode\":%d}\n", c.exitCode)
	return nil
}

func (e *Engine) serveRemove(r *request, c *container) error {
	if c.isUp() && !r.flag("force") {
		return failure(http.StatusConflict, "container %s is running: stop it before removing, or force remove", c.id)
	}
	if c.isUp() {
		e.kill(c)
	}
	e.remove(c)
	return r.done(nil)
}
