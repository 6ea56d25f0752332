package dockerapi

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"
)

// logEntry is a line of the log of a container.
type logEntry struct {
	descriptor byte // stdout or stderr
	at         time.Time
	text       string
}

// maxLogLines limits the log of a container. Later lines are dropped.
const maxLogLines = 100_000

func (e *Engine) print(c *container, descriptor byte, text string) {
	for line := range strings.Lines(text) {
		if len(c.log) < maxLogLines {
			c.log = append(c.log, logEntry{descriptor, e.host.Now(), line})
		}
	}
}

const postgresReady = "LOG:  database system is ready to accept connections\n"

// printStart logs the lines that say that the server is ready, for which clients wait. The server's real startup output
// is not used, because it depends on the machine.
func (e *Engine) printStart(c *container) {
	e.print(c, c.image.Product.logsTo, c.image.Product.ready(c, c.server.Port))
}

// readOutput appends the running server's new output to the container's log.
func (e *Engine) readOutput(c *container) {
	if c.node == "" || !c.isUp() {
		return
	}
	e.print(c, c.image.Product.logsTo, e.host.Output(c.node))
}

// logTail returns the end of the container's log as one line.
func (c *container) logTail() string {
	const maxLines = 2
	var lines []string
	for _, entry := range c.log[max(0, len(c.log)-maxLines):] {
		lines = append(lines, strings.TrimSpace(entry.text))
	}
	return fmt.Sprintf("%.300s", strings.TrimSpace(strings.Join(lines, " ")))
}

// followInterval is how often a client that follows a log gets its new lines.
const followInterval = time.Second

// logs serves Docker's GET /containers/{id}/logs.
func (e *Engine) logs(r *request, c *container) error {
	out, errs := r.beginOutput(c.config.Tty)
	writers := map[byte]io.Writer{}
	if r.flag("stdout") {
		writers[stdout] = out
	}
	if r.flag("stderr") {
		writers[stderr] = errs
	}
	since, _ := strconv.ParseFloat(r.query("since"), 64) // 0: all
	e.readOutput(c)
	sent := 0
	if tail, err := strconv.Atoi(r.query("tail")); err == nil && tail >= 0 {
		sent = max(0, len(c.log)-tail)
	}
	for ended := !r.flag("follow"); ; {
		for _, entry := range c.log[sent:] {
			if r.flag("timestamps") {
				entry.text = entry.at.UTC().Format(time.RFC3339Nano) + " " + entry.text
			}
			if w := writers[entry.descriptor]; w != nil && float64(entry.at.UnixMicro())/1e6 >= since {
				fmt.Fprint(w, entry.text)
			}
		}
		sent = len(c.log)
		if ended {
			return nil
		}
		isOver := func() bool { return !c.isUp() || r.conn.ended }
		ended = !e.tasks.awaitUntil(e.host.Now().Add(followInterval), isOver) || isOver()
		e.readOutput(c)
	}
}
