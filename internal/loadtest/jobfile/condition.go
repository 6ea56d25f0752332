package jobfile

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core/load"
)

// Condition is a threshold in words, like "p95{login} < 400ms or abort".
type Condition struct {
	Name  string // as it was written: "p95{login}"
	Bound string // as it was written: "< 400ms"

	Figure   Figure
	Quantile float64 // of the response times, 0 to 1; for the figure Quantile
	Of       Part
	Tagged   []Tagged // what has Of.Tag; see FindTagged
	Operator string   // <, <=, > or >=
	Limit    float64  // nanoseconds, a share of 1, requests, or requests per second

	Abort bool          // cancel the job as soon as the condition does not hold,
	After time.Duration // but not before its load has run for this long

	part string // what Of was parsed from
}

// Figure is what a Condition compares with its limit.
type Figure uint8

// The figures. Response times include the wait to be sent.
const (
	Quantile    Figure = iota // of the response times
	Mean                      // of the response times
	ErrorRate                 // share of the sent requests that failed or had no answer
	SuccessRate               // share of the others
	SentRate                  // share of the planned requests that were sent
	PerSecond                 // requests sent per second
	Errors                    // requests that failed or had no answer
	Requests                  // requests sent
)

// Part is the part of a job that a Condition is about. An empty name stands for all.
type Part struct {
	Workflow, Datacenter, Step string
	Tag                        load.Tag
}

// maxConditions bounds the conditions of a job: each is checked every second.
const maxConditions = 256

// abortAfter is the default of After: the first requests of a job are often slow.
const abortAfter = 10 * time.Second

// figures are the figures whose names are words.
var figures = []struct {
	names    []string // the first one is proposed
	figure   Figure
	quantile float64
}{
	{[]string{"avg", "mean"}, Mean, 0},
	{[]string{"med", "median"}, Quantile, 0.5},
	{[]string{"min"}, Quantile, 0},
	{[]string{"max"}, Quantile, 1},
	{[]string{"error_rate"}, ErrorRate, 0},
	{[]string{"success_rate"}, SuccessRate, 0},
	{[]string{"rate"}, SentRate, 0},
	{[]string{"errors"}, Errors, 0},
	{[]string{"requests"}, Requests, 0},
}

var (
	abortForm     = regexp.MustCompile(`(?i)[\s,]+or\s+abort(?:\s+after\s+(.+))?$`)
	conditionForm = regexp.MustCompile(`^([^<>={}]+?)\s*(?:\{(.*)\})?\s*(<=|>=|<|>)\s*([^<>=]+)$`)
	quantileForm  = regexp.MustCompile(`^p\s*\(?\s*([0-9]{1,2}(?:\.[0-9]{1,4})?)\s*\)?$`)
)

// ParseCondition parses a condition. Its part is checked by Resolve, which knows the job.
func ParseCondition(text string) (c Condition, err error) {
	text = strings.NewReplacer("≤", "<=", "≥", ">=").Replace(strings.TrimSpace(text))
	if end := abortForm.FindStringSubmatchIndex(text); end != nil {
		c.Abort, c.After = true, abortAfter
		if end[2] >= 0 {
			if c.After, err = parseDuration(text[end[2]:end[3]]); err != nil {
				return c, fmt.Errorf("abort after: %w", err)
			}
		}
		text = text[:end[0]]
	}
	parts := conditionForm.FindStringSubmatch(text)
	if parts == nil {
		return c, errors.New("must be a figure, < or >, and a limit, like p95 < 400ms or error_rate < 1%")
	}
	name, limit := parts[1], strings.TrimSpace(parts[4])
	if c.Figure, c.Quantile, err = parseFigure(name); err != nil {
		return c, err
	}
	c.part = strings.TrimSpace(parts[2])
	if c.part != "" {
		name += "{" + c.part + "}"
	}
	c.Name, c.Operator, c.Bound = name, parts[3], parts[3]+" "+limit
	if err := c.parseLimit(limit); err != nil {
		return c, fmt.Errorf("%s %w", limit, err)
	}
	return c, c.checkPossible()
}

func parseFigure(name string) (Figure, float64, error) {
	plain := strings.ToLower(name)
	if parts := quantileForm.FindStringSubmatch(plain); parts != nil {
		share, err := strconv.ParseFloat(parts[1]+"e-2", 64) // exactly 0.999 for p99.9
		return Quantile, share, err
	}
	if ours, known := otherFigures[plain]; known {
		return 0, 0, fmt.Errorf("%s: write %s", name, ours)
	}
	var known []string
	for _, f := range figures {
		if slices.Contains(f.names, plain) {
			return f.figure, f.quantile, nil
		}
		known = append(known, f.names[0])
	}
	return 0, 0, fmt.Errorf("%s: must be p50, p95, p99.9 or another percentile, %s", name, strings.Join(known, ", "))
}

func (c *Condition) parseLimit(text string) error {
	switch c.Figure {
	case Quantile, Mean:
		d, err := parseDuration(text)
		c.Limit = float64(d)
		return err
	case Errors, Requests:
		n, err := strconv.ParseUint(strings.ReplaceAll(text, "_", ""), 10, 53)
		if err != nil {
			return errors.New("must be a whole number, like 100")
		}
		c.Limit = float64(n)
		return nil
	}
	share, err := parseShare(text)
	if err == nil || c.Figure != SentRate {
		c.Limit = share
		return err
	}
	rate, err := ParseRate(text)
	if err != nil {
		return errors.New("must be a share of the planned requests, like 95%, or a rate, like 950/s")
	}
	c.Figure, c.Limit = PerSecond, float64(rate.Count)/rate.Per.Seconds()
	return nil
}

// checkPossible returns an error if the condition can never hold, or if it is only known at the end whether it does.
func (c *Condition) checkPossible() error {
	_, limit, _ := strings.Cut(c.Bound, " ")
	isShare := c.Figure == ErrorRate || c.Figure == SuccessRate || c.Figure == SentRate
	// A request counts when it has ended, so the rate is too low while others wait for their answers.
	isCount := c.Figure == Errors || c.Figure == Requests || c.Figure == PerSecond
	switch {
	case c.Operator == "<" && c.Limit == 0:
		return fmt.Errorf("nothing is below %s: write <= %[1]s", limit)
	case c.Operator == ">" && c.Limit == 1 && isShare:
		return fmt.Errorf("nothing is above %s: write >= %[1]s", limit)
	case c.Abort && isCount && c.Operator[0] == '>':
		return errors.New("a number that must be reached is only known at the end: leave out abort")
	}
	return nil
}

// Resolve finds the part that the condition is about among the names of a job. Without names of datacenters, the
// gate has them.
func (c *Condition) Resolve(workflows, datacenters []string) error {
	if c.part == "" {
		return nil
	}
	parts := splitParts(c.part)
	if slices.Contains(workflows, c.part) {
		parts = []string{c.part} // its name has a comma
	}
	tags := 0
	for _, part := range parts {
		kind, name, found := strings.Cut(part, ":")
		tag := strings.TrimSpace(kind)
		kind, name = strings.ToLower(strings.TrimSpace(kind)), strings.Trim(strings.TrimSpace(name), `"'`)
		if whole := strings.TrimSpace(part); !found || slices.Contains(workflows, whole) {
			kind, name = "workflow", whole
			if !slices.Contains(workflows, name) && slices.Contains(datacenters, name) {
				kind = "datacenter"
			}
		}
		switch {
		case kind == "step" && name != "":
			c.Of.Step = name
		case kind == "workflow" && slices.Contains(workflows, name):
			c.Of.Workflow = name
		case kind == "workflow":
			return fmt.Errorf("{%s}: there is no workflow %s, only %s; a datacenter is {datacenter:NAME}%s", c.part,
				name, strings.Join(workflows, ", "), commaHint(parts))
		case kind == "datacenter" && (len(datacenters) == 0 || slices.Contains(datacenters, name)):
			c.Of.Datacenter = name
		case kind == "datacenter":
			return fmt.Errorf("{%s}: there is no datacenter %s, only %s", c.part, name, strings.Join(datacenters, ", "))
		case name == "":
			return fmt.Errorf("{%s}: must be the name of a workflow, {step:NAME}, {datacenter:NAME} or {TAG:VALUE}",
				c.part)
		default:
			c.Of.Tag = load.Tag{Name: tag, Value: name}
			tags++
		}
	}
	if tags > 1 || tags > 0 && c.Of.Step != "" {
		return fmt.Errorf("{%s}: must have at most one tag or one step", c.part)
	}
	return nil
}

// selectorForm matches the text up to the next comma that is not in a quoted value.
var selectorForm = regexp.MustCompile(`^[^,:]*:\s*(?:"[^"]*"|'[^']*')[^,]*|^[^,]*`)

// splitParts divides the text between the braces of a condition at its commas.
func splitParts(text string) (parts []string) {
	for {
		part := selectorForm.FindString(text)
		parts = append(parts, part)
		if len(part) == len(text) {
			return parts
		}
		text = text[len(part)+len(","):]
	}
}

func commaHint(parts []string) string {
	if len(parts) == 1 {
		return ""
	}
	return `, and a value with a comma needs quotes: {TAG:"a,b"}`
}

// ThresholdsOf returns thresholds for a job of which only the names and tags of the workflows are known: the
// conditions, and the defaults of a job file.
func ThresholdsOf(workflows []string, tags []WorkflowTags, conditions []string) (Thresholds, error) {
	job, err := Request{URL: "http://127.0.0.1/", Rate: "1/s", For: "1s"}.Job()
	if err != nil {
		return Thresholds{}, err
	}
	t := job.Thresholds
	for _, text := range conditions {
		c, err := ParseCondition(text)
		if err == nil {
			err = cmp.Or(c.Resolve(workflows, nil), c.FindTagged(tags))
		}
		if err != nil {
			return t, fmt.Errorf("%q: %w", text, err)
		}
		t.Conditions = append(t.Conditions, c)
	}
	return t, nil
}
