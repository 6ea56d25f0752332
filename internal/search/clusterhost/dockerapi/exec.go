package dockerapi

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"
)

// execution is a command that a client runs in a container.
type execution struct {
	Cmd, Env                                     []string
	User                                         string
	Tty, AttachStdin, AttachStdout, AttachStderr bool

	container *container
	started   bool
	code      *int // code is the exit code, or nil until the command has ended.
}

// refusedCode is the exit code of a command that the simulated Docker does not support. It is not 126 or 127, because
// testcontainers takes those codes to mean an image without a shell, and then continues as if its check had passed.
const refusedCode = 125

// execTime is how long Docker needs to start a process. Without it, a client that polls would hardly let virtual time
// pass.
const execTime = 10 * time.Millisecond

const maxExecs = 100_000

func (e *Engine) createExec(r *request, c *container) error {
	x := &execution{container: c}
	switch err := r.decode(x); {
	case err != nil:
		return err
	case c.state != running:
		return notRunning(c)
	case len(x.Cmd) == 0:
		return failure(http.StatusInternalServerError, "No exec command specified")
	case len(e.execs) == maxExecs:
		return refuse("more than %d commands in containers", maxExecs)
	}
	id := e.newID()
	e.execs[id] = x
	r.replyJSON(http.StatusCreated, struct {
		ID string `json:"Id"`
	}{id})
	return nil
}

func (e *Engine) serveExec(r *request, id, action string) error {
	x := e.execs[id]
	switch call := r.Method + " " + action; {
	case x == nil:
		return failure(http.StatusNotFound, "No such exec instance: %s", id)
	case call == "POST start":
		return e.startExec(r, x)
	case call == "GET json":
		r.replyJSON(http.StatusOK, struct {
			ID, ContainerID string
			Running         bool
			ExitCode        *int `json:",omitempty"`
		}{id, x.container.id, x.started && x.code == nil, x.code})
		return nil
	}
	return refuse("the endpoint %s /exec/ID/%s", r.Method, action)
}

func (e *Engine) startExec(r *request, x *execution) error {
	var start struct{ Detach, Tty bool }
	_ = r.decode(&start) // The body is optional.
	switch {
	case x.started:
		return failure(http.StatusConflict, "exec command has already run")
	case x.container.state != running:
		return notRunning(x.container)
	}
	x.started = true
	p := e.newProcess(x.container, time.Time{})
	p.user, p.env = cmp.Or(x.User, p.user), append(p.env, x.Env...)
	run := func() {
		code := e.execute(p, x.Cmd)
		x.code = &code
	}
	if start.Detach {
		e.tasks.spawn(run)
		r.reply(http.StatusOK, "text/plain", nil)
		return nil
	}
	out, errs := r.beginOutput(x.Tty || start.Tty)
	if x.AttachStdin {
		p.stdin = r.input
	}
	if x.AttachStdout {
		p.stdout = out
	}
	if x.AttachStderr {
		p.stderr = errs
	}
	run()
	return nil
}

// newProcess returns a process in a running container, without input and output. Its reads fail at the deadline, if the
// deadline is not zero.
func (e *Engine) newProcess(c *container, deadline time.Time) process {
	return process{
		container: c, user: cmp.Or(c.config.User, "root"), env: slices.Clone(c.config.Env),
		stdin: strings.NewReader(""), stdout: io.Discard, stderr: io.Discard,
		dial: func() (io.ReadWriteCloser, error) {
			if !c.isUp() {
				return nil, io.EOF
			}
			conn := &Conn{tasks: &e.tasks, deadline: deadline}
			conn.peer = e.host.Dial(c.node, c.server.Port, conn)
			return stream{conn}, nil
		},
	}
}

// execute runs a command, and returns its exit code.
func (e *Engine) execute(p process, command []string) int {
	if !e.tasks.awaitUntil(e.host.Now().Add(execTime), func() bool { return false }) {
		return 1
	}
	code, err := p.run(command)
	if e.noteRefusal(err) {
		fmt.Fprintln(p.stderr, err)
		return refusedCode
	}
	return code
}
