package plan

import (
	"fmt"
	"strings"
)

// Job returns the job file for the plan of an end-to-end test. The path of each request is /WORKFLOW/STEP/ITERATION.
func (p *Plan) Job(target string) string {
	var b strings.Builder
	line := func(isWanted bool, format string, args ...any) {
		if isWanted {
			fmt.Fprintf(&b, format+"\n", args...)
		}
	}
	line(true, "name: plan\ntarget: %s", target)
	line(!p.Local, "datacenters: [%s]", strings.Join(p.Datacenters(), ", "))
	line(p.WarmUp > 0, "warm_up: %vs", p.WarmUp)
	line(p.Degrade, "lost_workers: degrade")
	line(p.AcceptLost, "accept_lost: true")
	requires := len(p.Thresholds) > 0 && !p.FindRate
	line(requires || p.Lenient, "thresholds:")
	// A lenient job gets a verdict although requests or reports are late.
	line(p.Lenient, "  send_lag_p99: 1m\n  not_started: 100%%\n  unwindowed: 100%%")
	line(requires, "  require:")
	for _, t := range p.Thresholds {
		line(requires, "    - %q", t)
	}
	line(true, "workflows:")
	for i, w := range p.Workflows {
		line(true, "  - name: %s\n    cores: %d", NameOf(i), max(w.Cores, 1))
		line(w.Rate > 0, "    rate: %d/s", w.Rate)
		line(w.Users > 0, "    users: %d", w.Users)
		line(w.Lasts > 0, "    duration: %vs", w.Lasts)
		line(w.Iterations > 0, "    iterations: %d", w.Iterations)
		line(w.Pause > 0, "    pause: %vs", w.Pause)
		line(w.After, "    after: [a]")                 // it waits for the first workflow
		line(w.Function, "    function: %s", NameOf(i)) // it runs a Go function in place of plain requests
		line(w.Check != "", "    checks: {%s: %s}", w.Check, checks()[w.Check])
		line(i == 0 && p.Has(func(w Workflow) bool { return w.NeedsValue }), "    provide: {token: {json: /token}}")
		line(!w.Function && len(w.Steps) == 0, "    http: %s", w.request(NameOf(i), 0))
		line(len(w.Steps) > 0, "    steps:")
		for n, pause := range w.Steps {
			line(true, "      - {name: %s%d, pause: %vs, http: %s}", NameOf(i), n+1, pause, w.request(NameOf(i), n))
		}
		line(w.Function, "    http: {%s}", w.httpSettings())
	}
	return b.String()
}

// checks returns the value of each check in a job file.
func checks() map[Check]string {
	return map[Check]string{
		CheckStatus: "[200, 500]", CheckTime: fmt.Sprint(MaxTime, "s"), "headers": "{X-Page: shop}",
		"body": "Welcome", "matches": "'Wel+come'", "json": "{/page: Welcome}",
		"without_body": "Exception", "without_json": "/errors",
	}
}

// request returns the YAML value of the key http for a step, counted from 0, of the workflow with this name.
func (w Workflow) request(name string, step int) string {
	query := ""
	if w.NeedsValue {
		query = "?token=${a.token}"
	}
	return fmt.Sprintf(`{url: "/%[1]s/%[1]s%d/${counter}%s", %s}`, name, step+1, query, w.httpSettings())
}

// httpSettings returns the entries of the key http that apply to plain requests and to those of a function.
func (w Workflow) httpSettings() string {
	settings := fmt.Sprintf("timeout: %vs", Timeout)
	for i, n := range []int{w.Connections, w.Retries, w.Redirects} {
		if n > 0 {
			settings += fmt.Sprintf(", %s: %d", []string{"connections", "retries", "redirects"}[i], n)
		}
	}
	return settings
}

// String returns the threshold as a job file has it.
func (t Threshold) String() string {
	text := t.Figure // the metric, such as "p95"
	switch {
	case t.Step != "":
		text += "{step:" + t.Step + "}"
	case t.Datacenter != "":
		text += "{datacenter:" + t.Datacenter + "}"
	case t.Workflow != "":
		text += "{" + t.Workflow + "}"
	}
	switch t.Figure {
	case "error_rate":
		text += fmt.Sprintf(" < %v%%", t.Limit)
	case "errors":
		text += fmt.Sprintf(" < %v", t.Limit)
	case "rate":
		text += fmt.Sprintf(" > %v/s", t.Limit)
	case "requests":
		text += fmt.Sprintf(" > %v", t.Limit)
	default:
		text += fmt.Sprintf(" < %vms", t.Limit)
	}
	if t.Abort {
		text += " or abort"
	}
	return text
}
