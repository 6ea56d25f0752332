package plaintest

import (
	"errors"
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/program"
)

const (
	testFor       = 2 * time.Second // how long the test repeats the calls
	maxCall       = 5 * time.Second // A call that takes longer counts as hung.
	maxEnding     = 2 * time.Second // A goroutine that takes longer to end counts as leaked.
	maxTook       = 2 * time.Second // the longest duration of a sequential call for which a test is written
	shortWait     = 10 * time.Millisecond
	endedContext  = "ended"  // the variable with a context that is already cancelled
	endingContext = "ending" // the variable with a context that times out soon
)

// writer writes the body of a plain Go test that reproduces a failure of ops.Check. It writes the calls of the
// failure's program, the generated set of concurrent calls that has failed.
type writer struct {
	*check
	Finding
	program program.Program
	imports map[string]string // names by path, besides the file's imports

	subject     types.Type // the type under test
	subjectName string
	operations  map[string]*operation
	generators  []argumentFunction // the functions that generate arguments
	taken       map[string]bool    // names of variables

	before, after []*call   // the sequential calls before and after the concurrent calls
	beside        [][]*call // the concurrent calls, by goroutine
	recorded      int       // the number of calls whose results are compared
	mayBlock      bool      // Some call may rightly block forever.
}

// ownNames has the variables and packages that the written statements may use.
const ownNames = "before cancel end g got n possible ready release results returned " +
	"atomic context errors fmt runtime sort strings time"

// uniqueName returns a variant of name that is not yet used in the file.
func (w *writer) uniqueName(name string) string {
	if w.taken == nil {
		w.taken = map[string]bool{endedContext: true, endingContext: true}
		for own := range strings.FieldsSeq(ownNames) {
			w.taken[own] = true
		}
		ast.Inspect(w.file, func(n ast.Node) bool {
			if identifier, ok := n.(*ast.Ident); ok {
				w.taken[identifier.Name] = true
			}
			return true
		})
	}
	free := name
	for n := 2; w.taken[free] || token.IsKeyword(free) || types.Universe.Lookup(free) != nil; n++ {
		free = fmt.Sprintf("%s%d", name, n)
	}
	w.taken[free] = true
	return free
}

// body returns the statements that take the place of the call of Check.
func (w *writer) body() (string, error) {
	if w.Specification.Took > maxTook {
		return "", fmt.Errorf("a call takes %v of real time", w.Specification.Took.Round(time.Millisecond))
	}
	construct, ok := w.pkg.TypesInfo.TypeOf(w.call.Args[1]).Underlying().(*types.Signature)
	if !ok || construct.Results().Len() != 1 {
		return "", errors.New("the constructor is not written in the call of ops.Check")
	}
	w.subject = construct.Results().At(0).Type()
	w.subjectName = w.uniqueName(variableName(w.subject))
	if err := w.operationsOf(); err != nil {
		return "", err
	}
	if err := w.resolveAll(); err != nil {
		return "", err
	}
	possible, err := w.possibleResults()
	if err != nil {
		return "", err
	}
	round := w.round(possible != nil)
	var b strings.Builder
	w.declarations(&b, round)
	if possible != nil {
		b.WriteString("possible := map[string]bool{ // what the calls return one after the other\n")
		for _, results := range possible {
			fmt.Fprintf(&b, "%q: true,\n", results)
		}
		b.WriteString("}\n")
	}
	w.imports["time"] = "time"
	fmt.Fprintf(&b, "for end := time.Now().Add(%s); time.Now().Before(end); {\n%s}", duration(testFor), round)
	return b.String(), nil
}

// resolveAll finds the arguments of all calls.
func (w *writer) resolveAll() error {
	list := func(calls []program.Call) (all []*call, err error) {
		for _, c := range calls {
			o := w.operations[c.Operation]
			if o == nil {
				return nil, fmt.Errorf("no operation %s", c.Operation)
			}
			all = append(all, &call{Call: c, operation: o})
		}
		return all, nil
	}
	var err error
	if w.before, err = list(w.program.Before); err != nil {
		return err
	}
	if w.after, err = list(w.program.After); err != nil {
		return err
	}
	owned, err := w.resolve(w.before, nil)
	if err != nil {
		return err
	}
	for g, calls := range w.program.Beside {
		own, err := list(calls)
		if err != nil {
			return err
		}
		// Distribute the results of the setup calls over the goroutines, as their arguments.
		var shared []value
		for i, v := range owned {
			if i%len(w.program.Beside) == g {
				shared = append(shared, v)
			}
		}
		if _, err := w.resolve(own, shared); err != nil {
			return err
		}
		w.beside = append(w.beside, own)
	}
	_, err = w.resolve(w.after, nil)
	return err
}

// calls returns all calls in the order of the program.
func (w *writer) calls() []*call { return slices.Concat(w.before, slices.Concat(w.beside...), w.after) }

// declarations writes the functions that the calls need.
func (w *writer) declarations(b *strings.Builder, round string) {
	for _, made := range w.generators {
		if containsWord(round, made.name) {
			fmt.Fprintf(b, "%s := %s\n", made.name, w.textOf(made.expression))
		}
	}
	for _, key := range w.Specification.Operations {
		o := w.operations[key]
		if !slices.ContainsFunc(w.calls(), func(c *call) bool { return c.operation == o }) {
			continue
		}
		if _, isLiteral := ast.Unparen(o.expression).(*ast.FuncLit); isLiteral {
			fmt.Fprintf(b, "%s := %s\n", o.name, w.textOf(o.expression))
		}
	}
}

// construction returns the statement that constructs the value under test.
func (w *writer) construction() string {
	if literal, ok := w.call.Args[1].(*ast.FuncLit); ok {
		if len(literal.Body.List) == 1 {
			result, ok := literal.Body.List[0].(*ast.ReturnStmt)
			if ok && len(result.Results) == 1 && types.Identical(w.pkg.TypesInfo.TypeOf(result.Results[0]), w.subject) {
				return fmt.Sprintf("%s := %s\n", w.subjectName, w.textOf(result.Results[0]))
			}
		}
		return fmt.Sprintf("%s := %s()\n", w.subjectName, w.textOf(literal))
	}
	return fmt.Sprintf("%s := %s()\n", w.subjectName, w.textOf(w.call.Args[1]))
}

// round returns the statements that make the calls once.
func (w *writer) round(compare bool) string {
	leaks := w.Kind == program.Leak
	var b strings.Builder
	if leaks {
		w.imports["runtime"] = "runtime"
		b.WriteString("before := runtime.NumGoroutine()\n")
	}
	b.WriteString(w.construction())
	calls := w.callStatements(compare)
	if !slices.ContainsFunc(w.calls(), func(c *call) bool { return slices.Contains(c.arguments, w.subjectName) }) {
		fmt.Fprintf(&b, "_ = %s\n", w.subjectName)
	}
	if containsWord(calls, endedContext) {
		fmt.Fprintf(&b, "%s, cancel := context.WithCancel(context.Background())\ncancel()\n", endedContext)
	}
	if containsWord(calls, endingContext) {
		w.imports["time"] = "time"
		fmt.Fprintf(&b, "%s, release := context.WithTimeout(context.Background(), %s)\n",
			endingContext, duration(program.ContextTime))
	}
	if compare {
		fmt.Fprintf(&b, "results := make([]string, %d)\n", w.recorded)
	}
	b.WriteString(calls)
	if containsWord(calls, endingContext) {
		b.WriteString("release()\n")
	}
	if leaks {
		fmt.Fprintf(&b, "for limit := time.Now().Add(%s); runtime.NumGoroutine() > before", duration(maxEnding))
		if w.Left > 0 { // Even a sequential run leaves this many goroutines behind.
			fmt.Fprintf(&b, "+%d", w.Left)
		}
		b.WriteString("; time.Sleep(time.Millisecond) {\nif time.Now().After(limit) {\n" +
			"t.Fatalf(\"%d " + failsLeak + "\", runtime.NumGoroutine()-before)\n}\n}\n")
	}
	if compare {
		if w.program.Crowd() { // Many goroutines make the same call.
			w.imports["sort"] = "sort"
			first := countCompared(w.before)
			fmt.Fprintf(&b, "sort.Strings(results[%d:%d]) // any of the goroutines may be the first\n",
				first, first+countCompared(slices.Concat(w.beside...)))
		}
		w.imports["strings"] = "strings"
		b.WriteString("if got := strings.Join(results, \"; \"); !possible[got] {\n" +
			"t.Fatalf(\"the calls return %s, which they do " + failsOrder + "\", got)\n}\n")
	}
	return b.String()
}

// callStatements returns the source of the calls, and of the code that waits for their goroutines.
func (w *writer) callStatements(compare bool) string {
	var b strings.Builder
	next := 0 // the index of the next call whose results are compared
	write := func(to *strings.Builder, calls []*call, index string) {
		for _, c := range calls {
			if compare && len(c.resultForms) > 0 {
				if index == "" {
					w.statement(to, c, fmt.Sprintf("results[%d]", next))
				} else {
					w.statement(to, c, "results["+index+"]")
				}
				next++
				continue
			}
			w.statement(to, c, "")
		}
	}
	write(&b, w.before, "")
	w.imports["sync/atomic"] = "atomic"
	n := len(w.beside)
	fmt.Fprintf(&b, "var ready atomic.Int32 // goroutines that begin at the same time\n"+
		"returned := make(chan struct{}, %d)\n", n)
	begin := fmt.Sprintf("for ready.Add(1); ready.Load() < %d; {\nruntime.Gosched()\n}\n", n)
	w.imports["runtime"] = "runtime"
	if w.program.Crowd() {
		fmt.Fprintf(&b, "for g := 0; g < %d; g++ {\ngo func(g int) {\n%s", n, begin)
		if next > 0 {
			write(&b, w.beside[0], fmt.Sprintf("%d+g", next))
		} else {
			write(&b, w.beside[0], "g")
		}
		next += n - 1
		b.WriteString("returned <- struct{}{}\n}(g)\n}\n")
	} else {
		for _, calls := range w.beside {
			fmt.Fprintf(&b, "go func() {\n%s", begin)
			write(&b, calls, "")
			b.WriteString("returned <- struct{}{}\n}()\n")
		}
	}
	fmt.Fprintf(&b, "for n := 0; n < %d; n++ {\nselect {\ncase <-returned:\ncase <-time.After(%s):\n", n,
		duration(w.limit()))
	if !w.mayBlock {
		b.WriteString("t.Fatal(\"" + failsHang + "\")\n")
	}
	b.WriteString("}\n}\n")
	if len(w.after) > 0 && w.Active { // Active: the type has goroutines of its own.
		fmt.Fprintf(&b, "time.Sleep(%s) // what the calls have set in motion ends\n", duration(shortWait))
	}
	write(&b, w.after, "")
	return b.String()
}

// limit is how long the test waits for a goroutine.
func (w *writer) limit() time.Duration {
	if w.mayBlock {
		return shortWait + w.Specification.Took.Truncate(shortWait)
	}
	return maxCall + w.Specification.Took.Truncate(time.Second)
}

// statement writes a call. The call's results are assigned to target as text, unless target is empty.
func (w *writer) statement(b *strings.Builder, c *call, target string) {
	text := w.callText(c)
	needed := slices.ContainsFunc(c.results, func(name string) bool { return name != "" })
	switch {
	case target == "" && !needed:
	case len(c.results) == 1 && !needed:
		w.imports["fmt"] = "fmt"
		text = fmt.Sprintf("%s = %s", target, sprintf([]string{c.resultForms[0].of(text)}, c.resultForms))
	default:
		names := slices.Clone(c.results)
		var arguments []string
		if target != "" {
			w.imports["fmt"] = "fmt"
			for _, record := range c.resultForms {
				if names[record.result] == "" {
					result := c.operation.signature.Results().At(record.result)
					names[record.result] = w.uniqueName(variableName(result.Type()))
				}
				arguments = append(arguments, record.of(names[record.result]))
			}
		}
		for i, name := range names {
			if name == "" {
				names[i] = "_"
			}
		}
		text = fmt.Sprintf("%s := %s", strings.Join(names, ", "), text)
		if target != "" {
			text += fmt.Sprintf("\n%s = %s", target, sprintf(arguments, c.resultForms))
		}
	}
	if c.Repeat > 1 {
		text = fmt.Sprintf("for n := 0; n < %d; n++ {\n%s\n}", c.Repeat, text)
	}
	if c.guard != "" {
		text = fmt.Sprintf("if %s != nil {\n%s\n}", c.guard, text)
	}
	b.WriteString(text + "\n")
}
