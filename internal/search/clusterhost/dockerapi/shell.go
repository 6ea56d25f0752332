package dockerapi

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"
)

// shell interprets what a container's init scripts and health checks usually have: commands with variables,
// here-documents, pipes, && and ||. A real shell cannot be used, because it would run outside the simulation.
type shell struct {
	process
	name    string // the script's name, for messages
	errexit bool   // set -e is in effect
	exited  bool
}

var shellOptions = options{switches: "-c -e -u -x", stopsAtOperand: true}

// portCheck matches the command by which testcontainers looks from within a container whether its port is open.
var portCheck = regexp.MustCompile(`(?s)cat /proc/net/tcp.*/dev/tcp/localhost/(\d+)`)

func (p process) shell(args []string) (code int, err error) {
	o, operands, err := shellOptions.parse(args)
	switch {
	case err != nil:
		return 0, err
	case len(operands) != 1:
		return 0, refuse("%s without a script, or with arguments for it", args[0])
	case !o.has("-c"):
		script, err := p.container.files.read(operands[0])
		if err != nil {
			return 0, err
		}
		return p.runScript(operands[0], script, o.has("-e"))
	}
	if port := portCheck.FindStringSubmatch(operands[0]); port != nil {
		if port[1] != strconv.Itoa(cmp.Or(p.container.server.Port, ReaperPort)) {
			return 1, nil
		}
		return 0, nil
	}
	return p.runScript("a command", operands[0], o.has("-e"))
}

func (p process) runScript(name, script string, errexit bool) (code int, err error) {
	parsed, err := syntax.NewParser().Parse(strings.NewReader(script), name)
	if err != nil {
		return p.fail(2, "%v", err)
	}
	if p.depth == maxDepth {
		return 0, errTooDeep
	}
	p.depth++
	p.env = slices.Clone(p.env)
	sh := &shell{process: p, name: name, errexit: errexit}
	if err := sh.check(parsed); err != nil {
		return 0, err
	}
	for _, statement := range parsed.Stmts {
		if code, err = sh.statement(statement, true); err != nil || sh.exited {
			break
		}
	}
	return code, err
}

// check refuses a script with syntax that is not interpreted, before any of it runs.
func (sh *shell) check(script *syntax.File) (err error) {
	syntax.Walk(script, func(node syntax.Node) bool {
		known := true
		switch n := node.(type) {
		case nil, *syntax.File, *syntax.Comment, *syntax.CallExpr, *syntax.Redirect, *syntax.Word, *syntax.Lit:
		case *syntax.SglQuoted, *syntax.DblQuoted:
		case *syntax.ParamExp:
			known = syntax.ValidName(n.Param.Value)
		case *syntax.Assign:
			known = n.Name != nil && n.Array == nil && n.Index == nil && !n.Append
		case *syntax.DeclClause:
			known = n.Variant.Value == "export"
		case *syntax.Stmt:
			known = !n.Background && !n.Coprocess && !n.Negated
		case *syntax.BinaryCmd:
			known = n.Op != syntax.PipeAll
		default:
			known = false
		}
		if !known && err == nil {
			err = sh.refuse(node)
		}
		return err == nil
	})
	return err
}

func (sh *shell) refuse(node syntax.Node) error {
	var text strings.Builder
	_ = syntax.NewPrinter().Print(&text, node) // A node that cannot stand alone gives no text.
	first, _, _ := strings.Cut(text.String(), "\n")
	return refuse("the shell syntax %.40q in line %d of %s", first, node.Pos().Line(), sh.name)
}

// statement runs a statement. decisive means that, under set -e, its failure ends the script.
func (sh *shell) statement(s *syntax.Stmt, decisive bool) (code int, err error) {
	stdin, stdout, stderr := sh.stdin, sh.stdout, sh.stderr
	defer func() { sh.stdin, sh.stdout, sh.stderr = stdin, stdout, stderr }()
	for _, r := range s.Redirs {
		if err := sh.redirect(r); err != nil {
			return 0, err
		}
	}
	switch command := s.Cmd.(type) {
	case *syntax.BinaryCmd:
		return sh.binary(command, decisive)
	case *syntax.DeclClause:
		sh.env, err = sh.assigned(command.Args)
	case *syntax.CallExpr:
		code, err = sh.call(command)
	}
	sh.exited = sh.exited || code != 0 && sh.errexit && decisive
	return code, err
}

func (sh *shell) binary(b *syntax.BinaryCmd, decisive bool) (code int, err error) {
	if b.Op == syntax.Pipe {
		left, right, pipe := *sh, *sh, &bytes.Buffer{}
		left.stdout, right.stdin = pipe, pipe
		if _, err := left.statement(b.X, false); err != nil {
			return 0, err
		}
		code, err = right.statement(b.Y, false)
		sh.exited = code != 0 && sh.errexit && decisive
		return code, err
	}
	if code, err = sh.statement(b.X, false); err != nil || sh.exited || (code == 0) != (b.Op == syntax.AndStmt) {
		return code, err
	}
	return sh.statement(b.Y, decisive)
}

func (sh *shell) expansion() *expand.Config {
	return &expand.Config{Env: expand.ListEnviron(sh.env...)}
}

// assigned returns the environment after some assignments. All shell variables count as exported.
func (sh *shell) assigned(all []*syntax.Assign) (environment, error) {
	env := slices.Clone(sh.env)
	for _, a := range all {
		if a.Naked {
			continue
		}
		value, err := expand.Literal(sh.expansion(), a.Value)
		if err != nil {
			return nil, sh.refuse(a)
		}
		env = append(env, a.Name.Value+"="+value)
	}
	return env, nil
}

var errexitFlag = regexp.MustCompile(`^([-+]\w*e\w*|errexit)$`)

func (sh *shell) call(c *syntax.CallExpr) (code int, err error) {
	child := sh.process
	if child.env, err = sh.assigned(c.Assigns); err != nil {
		return 0, err
	}
	switch args, err := expand.Fields(sh.expansion(), c.Args...); {
	case err != nil:
		return 0, sh.refuse(c)
	case len(args) == 0:
		sh.env = child.env
	case args[0] == "set":
		for _, flags := range args[1:] {
			if errexitFlag.MatchString(flags) {
				sh.errexit = flags[0] != '+'
			}
		}
	case args[0] == "exit" && len(args) == 2:
		sh.exited = true
		return leadingNumber(args[1]), nil
	default:
		return child.run(args)
	}
	return 0, nil
}

var leadingTabs = regexp.MustCompile(`(?m)^\t+`)

func (sh *shell) redirect(r *syntax.Redirect) error {
	target, err := expand.Literal(sh.expansion(), r.Word)
	output := &sh.stdout
	if r.N != nil && r.N.Value == "2" {
		output = &sh.stderr
	}
	var input string
	switch {
	case err != nil:
	case r.Op == syntax.Hdoc, r.Op == syntax.DashHdoc:
		input, err = sh.document(r)
		sh.stdin = strings.NewReader(input)
	case r.Op == syntax.RdrIn:
		input, err = sh.container.files.read(target)
		sh.stdin = strings.NewReader(input)
	case r.Op == syntax.RdrOut && target == "/dev/null":
		*output = io.Discard
	case r.Op == syntax.RdrAll && target == "/dev/null":
		sh.stdout, sh.stderr = io.Discard, io.Discard
	case r.Op == syntax.DplOut && target == "1":
		*output = sh.stdout
	case r.Op == syntax.DplOut && target == "2":
		*output = sh.stderr
	default:
		err = errors.ErrUnsupported
	}
	if _, refused := errors.AsType[Refusal](err); err != nil && !refused {
		return refuse("the redirection %s in line %d of %s", fmt.Sprint(r.Op, target), r.Pos().Line(), sh.name)
	}
	return err
}

// document returns the text of a here-document.
func (sh *shell) document(r *syntax.Redirect) (text string, err error) {
	switch delimiter := r.Word.Lit(); {
	case r.Hdoc == nil:
	case delimiter == "" || strings.Contains(delimiter, `\`): // a quoted delimiter
		text = r.Hdoc.Lit()
	default:
		text, err = expand.Document(sh.expansion(), r.Hdoc)
	}
	if r.Op == syntax.DashHdoc {
		text = leadingTabs.ReplaceAllString(text, "")
	}
	return text, err
}
