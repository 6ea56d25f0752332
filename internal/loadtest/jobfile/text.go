package jobfile

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/rows"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/internal/loadtest/threshold"
)

// row describes a key of the job file for the template and the manual, as key does, but without a type parameter. kind
// is the result of kindOf, def is the default, without says what happens without the key, and text is one line of help.
// A key that is usual is not commented out in the template.
type row struct {
	name, kind, example, def, without, bounds, text string
	required, usual                                 bool
}

func describe[T any](keys []key[T]) []row {
	all := make([]row, len(keys))
	for i, k := range keys {
		all[i] = row{
			name: k.name, kind: kindOf(k.dest(new(T))), example: k.example, def: k.def, without: k.ifAbsent,
			bounds: k.bounds, text: k.text, required: k.required, usual: k.usual || k.required,
		}
	}
	return all
}

// kindOf describes the format of a value for the manual. to is a pointer to the value's field, or a wrapper of it.
func kindOf(to any) string {
	switch to := to.(type) {
	case *string, *word, *statuses, *separator, *method, *[]byte:
		return "text"
	case *fileContent, *path:
		return "path"
	case bodyContent:
		return [...]string{"any value", "names with texts", "names with texts or files", "path"}[to.form]
	case credentials:
		return "text"
	case conditions:
		return [...]string{
			"text", "text", "text", "places with texts", "names with texts", "time", "text", "text",
		}[to.kind]
	case *bool, *inverted, *compressed:
		return "true or false"
	case *uint32:
		return "whole number"
	case *float64:
		return "percentage"
	case *time.Duration, pause:
		return "time"
	case *load.Rate:
		return "rate"
	case *protocol.LostPolicy, *rows.Order, *arrivals, *load.HTTPVersion:
		return "one of"
	case *stages:
		return "list of stages"
	case *users:
		return "number, or stages"
	case *[]string, *hosts:
		return "list of names"
	case *[]threshold.Condition:
		return "list of conditions"
	case *[]load.Header, *[]load.Tag:
		return "names with texts"
	case *[]load.Provide:
		return "names with places"
	case *stepList:
		return "list of steps"
	case *[]protocol.WorkflowSpec:
		return "list of workflows"
	}
	return fmt.Sprintf("%T", to)
}

// Template returns a job file with every key. Keys that most jobs need have an example; the others are commented
// out, with their default or an example.
func Template() string {
	var out, workflow strings.Builder
	job := describe(jobKeys)
	last := len(job) - 1 // workflows
	write(&out, "", job[:last])
	writeLine(&out, "workflows:", job[last].text)
	write(&workflow, "    ", describe(workflowKeys))
	return out.String() + "  - " + strings.TrimPrefix(workflow.String(), "    ")
}

// Example returns a job file with the keys that most jobs need.
func Example() string {
	var out strings.Builder
	for line := range strings.Lines(Template()) {
		if key, _, _ := strings.Cut(line, "#"); strings.TrimSpace(key) != "" {
			out.WriteString(strings.TrimRight(key, " \n") + "\n")
		}
	}
	return out.String()
}

// write writes one line per key, and a line with the group's name before each group of keys.
func write(out *strings.Builder, indent string, keys []row) {
	written := ""
	for _, r := range keys {
		before, name := indent, r.name
		group, last, nested := strings.Cut(r.name, ".")
		if nested {
			inUse := slices.ContainsFunc(keys, func(r row) bool {
				return r.usual && strings.HasPrefix(r.name, group+".")
			})
			if !inUse {
				before += "# "
			}
			if group != written {
				written = group
				fmt.Fprintf(out, "%s%s:\n", before, group)
			}
			before, name = before+"  ", last
		}
		if !r.usual && !strings.Contains(before, "#") {
			before += "# "
		}
		writeLine(out, before+name+": "+cmp.Or(r.def, r.example), r.text)
	}
}

// writeLine writes a line with a comment, which is aligned if possible.
func writeLine(out *strings.Builder, line, text string) {
	const column = 40
	fmt.Fprintf(out, "%-*s # %s\n", column, line, text)
}

// Reference returns the tables of docs/reference/job-file.md: the keys of a job, and the keys of a workflow.
func Reference() (job, workflow string) {
	return table(describe(jobKeys)), table(describe(workflowKeys))
}

func table(keys []row) string {
	var out strings.Builder
	out.WriteString("| key | type | without it | bounds | example | |\n|---|---|---|---|---|---|\n")
	code := func(text string) string {
		if text == "" {
			return ""
		}
		return "`" + strings.ReplaceAll(text, "|", `\|`) + "`"
	}
	for _, r := range keys {
		absent := r.without
		switch {
		case r.required:
			absent = "(required)"
		case r.def != "":
			absent = code(r.def)
		}
		fmt.Fprintf(&out, "| %s | %s | %s | %s | %s | %s |\n", code(r.name), r.kind, absent, r.bounds,
			code(r.example), r.text)
	}
	return out.String()
}
