package dockerapi

import (
	"cmp"
	"strings"
	"time"
)

type healthConfig struct {
	Test                                          []string
	Interval, Timeout, StartPeriod, StartInterval time.Duration
	Retries                                       int
}

// The defaults of Docker.
const (
	defaultInterval      = 30 * time.Second
	defaultCheckTimeout  = 30 * time.Second
	defaultStartInterval = 5 * time.Second
	defaultRetries       = 3
	maxHealthLog         = 5
)

// command returns the command of the health check, or nil. The simulated images have no default check.
func (h *healthConfig) command() []string {
	switch {
	case h == nil || len(h.Test) < 2:
		return nil
	case h.Test[0] == "CMD":
		return h.Test[1:]
	case h.Test[0] == "CMD-SHELL":
		return []string{"/bin/sh", "-c", h.Test[1]}
	}
	return nil
}

// health is what the checks of a container have shown.
type health struct {
	Status        string
	FailingStreak int
	Log           []checkResult
}

const starting = "starting"

type checkResult struct {
	Start, End time.Time
	ExitCode   int
	Output     string
}

// add counts a check. A failure within the start period does not count, unless a check has passed before.
func (h *health) add(result checkResult, isStartPeriod bool, retries int) {
	h.Log = append(h.Log[max(0, len(h.Log)+1-maxHealthLog):], result)
	switch {
	case result.ExitCode == 0:
		h.Status, h.FailingStreak = "healthy", 0
	case !isStartPeriod || h.Status != starting:
		h.FailingStreak++
		if h.FailingStreak >= retries {
			h.Status = "unhealthy"
		}
	}
}

// watchHealth runs the health check of a container that has just started, for as long as it is up.
func (e *Engine) watchHealth(c *container) {
	config, startCount := c.config.Healthcheck, c.starts
	if config.command() == nil {
		return
	}
	h := &health{Status: starting, Log: []checkResult{}}
	c.health = h
	ended := func() bool { return !c.isUp() || c.starts != startCount }
	isStartPeriod := func() bool { return e.host.Now().Sub(c.started) < config.StartPeriod }
	e.tasks.spawn(func() {
		for {
			interval := cmp.Or(config.Interval, defaultInterval)
			if h.Status == starting && isStartPeriod() {
				interval = cmp.Or(config.StartInterval, defaultStartInterval)
			}
			if !e.tasks.awaitUntil(e.host.Now().Add(interval), ended) || ended() {
				return
			}
			if c.state == running {
				isEarly := isStartPeriod()
				h.add(e.check(c), isEarly, cmp.Or(config.Retries, defaultRetries))
			}
		}
	})
}

func (e *Engine) check(c *container) checkResult {
	config, began, output := c.config.Healthcheck, e.host.Now(), &strings.Builder{}
	p := e.newProcess(c, began.Add(cmp.Or(config.Timeout, defaultCheckTimeout)))
	p.stdout, p.stderr = output, output
	code := e.execute(p, config.command())
	return checkResult{began.UTC(), e.host.Now().UTC(), code, output.String()}
}
