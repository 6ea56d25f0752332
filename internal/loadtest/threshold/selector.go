package threshold

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/core/load"
)

// Resolve parses the condition's Selector, the text between the braces of p95{step:pay}, and sets c.Of to the workflow,
// step, datacenter or tag that it names. It is given the names of the job's workflows and datacenters; datacenters is
// empty if only the gate knows their names.
func (c *Condition) Resolve(workflows, datacenters []string) error {
	if c.Selector == "" {
		return nil
	}
	parts := splitParts(c.Selector)
	if slices.Contains(workflows, c.Selector) {
		parts = []string{c.Selector} // The name of a workflow may contain commas.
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
			return fmt.Errorf("{%s}: there is no workflow %s, only %s; a datacenter is {datacenter:NAME}%s", c.Selector,
				name, strings.Join(workflows, ", "), commaHint(parts))
		case kind == "datacenter" && (len(datacenters) == 0 || slices.Contains(datacenters, name)):
			c.Of.Datacenter = name
		case kind == "datacenter":
			return fmt.Errorf("{%s}: there is no datacenter %s, only %s", c.Selector, name,
				strings.Join(datacenters, ", "))
		case name == "":
			return fmt.Errorf("{%s}: must be the name of a workflow, {step:NAME}, {datacenter:NAME} or {TAG:VALUE}",
				c.Selector)
		default:
			c.Of.Tag = load.Tag{Name: tag, Value: name}
			tags++
		}
	}
	if c.Iteration && (tags > 0 || c.Of.Step != "") {
		return fmt.Errorf("{%s}: an iteration has all steps: name a workflow or a datacenter", c.Selector)
	}
	if tags > 1 || tags > 0 && c.Of.Step != "" {
		return fmt.Errorf("{%s}: must have at most one tag or one step", c.Selector)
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

// commaHint returns advice on quoting for an error message, if a selector was split at a comma.
func commaHint(parts []string) string {
	if len(parts) == 1 {
		return ""
	}
	return `, and a value with a comma needs quotes: {TAG:"a,b"}`
}

// WorkflowTags are the tags of a workflow, and the tags that its steps add or replace.
type WorkflowTags struct {
	Workflow string
	Tags     map[string]string
	Steps    map[string]map[string]string // the tags of each step, by its name
}

// Tagged selects the steps of one workflow that have a condition's tag: Steps, or with AllBut all steps except Steps.
type Tagged struct {
	Workflow string
	AllBut   bool
	Steps    []string
}

// FindTagged finds the steps that have the tag of a resolved condition, if the condition names a tag.
func (c *Condition) FindTagged(workflows []WorkflowTags) error {
	tag := c.Of.Tag
	c.Tagged = nil
	if tag == (load.Tag{}) {
		return nil
	}
	for _, w := range workflows {
		part := Tagged{Workflow: w.Workflow, AllBut: w.Tags[tag.Name] == tag.Value}
		for step, tags := range w.Steps {
			if value, has := tags[tag.Name]; has && (value == tag.Value) != part.AllBut {
				part.Steps = append(part.Steps, step)
			}
		}
		slices.Sort(part.Steps)
		if (c.Of.Workflow == "" || c.Of.Workflow == w.Workflow) &&
			(part.AllBut || len(part.Steps) > 0) {
			c.Tagged = append(c.Tagged, part)
		}
	}
	if len(c.Tagged) == 0 {
		return fmt.Errorf("{%s}: no workflow or step has the tag %s: %s", c.Selector, tag.Name, tag.Value)
	}
	return nil
}
