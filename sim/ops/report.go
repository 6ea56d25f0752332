package ops

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/program"
)

// describe returns the text of a finding: the calls of the generated program p with their results in the failing run o,
// and how these differ from the sequential runs in s.
func (c *checker) describe(p program.Program, f *program.Finding, s *specification, o outcome) string {
	text := c.describeAll(p, o.results)
	if f.Kind == program.Leak {
		text += fmt.Sprintf("%d more goroutines are left than after any sequential order\n", len(s.leftGoroutines))
		var names []string
		for _, g := range s.leftGoroutines {
			names = appendNew(names, g.Name()+"\n")
		}
		return text + strings.Join(names, "")
	}
	if f.Kind == program.Hang && len(f.Causes) > 0 {
		return text + "this also happens when the calls follow each other\n"
	}
	text += "no sequential order gives this"
	if possible := c.possible(p, s.runs[0].results, o.results); possible != "" {
		text += "; one gives " + possible
	}
	return text + "\n"
}

// causesOf returns the value for program.Finding.Causes. Stored failures are identified by it, so it must not change:
// it has the panics by which a sequential run differs, too, but not the panics of a crowd.
func causesOf(p program.Program, kind program.Kind, s *specification, o outcome) []string {
	causes := []string{}
	add := func(r result) {
		if r.State == panicked {
			causes = append(causes, r.Text[:strings.IndexAny(r.Text+";", ";\n")])
		}
	}
	switch kind {
	case program.Leak:
		for _, g := range s.leftGoroutines {
			causes = appendNew(causes, path.Base(g.Creator))
		}
	case program.Hang:
		// A call that also hangs in a sequential run is a finding only if its operation is marked with Returns, which
		// requires that it always returns.
		sequential := slices.ContainsFunc(s.runs, func(r sequentialRun) bool { return r.covers(o, running) })
		for i, call := range p.Calls() {
			if sequential && o.results[i].State == running {
				causes = appendNew(causes, call.Operation)
			}
		}
	case program.Panics:
		for i, r := range o.results {
			if !p.Crowd() || i < len(p.Before) || i >= len(p.Before)+len(p.Beside) {
				add(r)
			}
			if sequential := s.runs[0].results[i]; sequential != r {
				add(sequential)
			}
		}
	default:
	}
	return causes
}

// describeAll returns the calls of a program with their results, one line for each goroutine. results may be empty.
func (c *checker) describeAll(p program.Program, results []result) string {
	var b strings.Builder
	c.describeCalls(&b, "first", p.Before, &results)
	for i, calls := range p.Beside {
		if p.Crowd() {
			c.describeCrowd(&b, p, results)
			results = results[min(len(p.Beside), len(results)):]
			break
		}
		c.describeCalls(&b, fmt.Sprintf("goroutine %d", i+1), calls, &results)
	}
	c.describeCalls(&b, "then", p.After, &results)
	return b.String()
}

// describeCalls writes a line with calls, and removes their results from the remaining results.
func (c *checker) describeCalls(b *strings.Builder, who string, calls []program.Call, results *[]result) {
	if len(calls) == 0 {
		return
	}
	var texts []string
	for _, call := range calls {
		text := c.callText(call)
		if len(*results) > 0 {
			text += (*results)[0].String()
			*results = (*results)[1:]
		}
		texts = append(texts, text)
	}
	fmt.Fprintf(b, "%s: %s\n", who, strings.Join(texts, "; "))
}

// describeCrowd writes, as counts, what the goroutines of a crowd did. A crowd is many goroutines that make the same
// call.
func (c *checker) describeCrowd(b *strings.Builder, p program.Program, results []result) {
	fmt.Fprintf(b, "%d goroutines: %s each", len(p.Beside), c.callText(p.Beside[0][0]))
	separator := ":"
	for i := 0; i < min(len(p.Beside), len(results)); {
		same := i
		for same < len(p.Beside) && results[same] == results[i] {
			same++
		}
		if text := results[i].String(); text != "" {
			fmt.Fprintf(b, "%s %d%s", separator, same-i, text)
			separator = ","
		}
		i = same
	}
	b.WriteString("\n")
}

// callText returns a call in Go syntax, such as Acquire(ctx, 1).
func (c *checker) callText(call program.Call) string {
	o := c.operation(call.Operation)
	var arguments []string
	for i, t := range c.parameters(o) {
		if c.isSubject(o, t) {
			continue
		}
		_, text, ok := c.argument(t, choiceOf(call, i))
		if !ok {
			text = "its " + t.String()
		}
		arguments = append(arguments, text)
	}
	text := fmt.Sprintf("%s(%s)", o.name, strings.Join(arguments, ", "))
	if call.Repeat > 1 {
		text = fmt.Sprintf("%d times %s", call.Repeat, text)
	}
	return text
}

// possible describes what a sequential order returns instead: it lists the calls whose results differ between
// sequential and found, each with its sequential result.
func (c *checker) possible(p program.Program, sequential, found []result) string {
	var texts []string
	for i, call := range p.Calls() {
		if sequential[i] != found[i] {
			text := sequential[i].String()
			if text == "" {
				text = " returns"
			}
			texts = append(texts, c.callText(call)+text)
		}
	}
	return strings.Join(texts, ", ")
}
