package convert

import (
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"regexp"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"
)

// A shell variable inside a word is encoded as variableMark, its name, ":-" and the default if it has a default, and
// variableEnd.
const variableMark, variableEnd = "\x01", "\x02"

// encodedVariable matches an encoded shell variable.
var encodedVariable = regexp.MustCompile(variableMark + "([^" + variableEnd + "]*)" + variableEnd)

// place is the part of a job file in which a variable is used. It decides which placeholder replaces the variable.
type place int

const (
	inHeader place = iota // or anywhere else where values are inserted as they are
	inSecret              // in a password or a token, which results must not show
	inURL                 // in a URL, where curl does not percent-encode the value
	inBody
	inOrigin // in the scheme and host of a URL, or in a setting: no secret is allowed here
	inPath
	inQuery
)

// convertVariables converts a text for a job file: it replaces each encoded shell variable by a placeholder, such as
// ${env.NAME}.
func convertVariables(text string, at place) string {
	return encodedVariable.ReplaceAllStringFunc(escapeLiteral(text), func(found string) string {
		name := strings.Trim(found, variableMark+variableEnd)
		switch {
		case at == inSecret && !strings.Contains(name, ":-"):
			return "${secrets." + name + "}"
		case at == inURL || at == inBody:
			return "${env." + name + "|raw}"
		}
		return "${env." + name + "}"
	})
}

// encodeVariables percent-encodes a text for a form. Variables become placeholders, whose values are encoded when the
// job inserts them.
func encodeVariables(text string) string {
	out, at := "", 0
	for _, found := range encodedVariable.FindAllStringIndex(text, -1) {
		out += url.QueryEscape(text[at:found[0]]) + convertVariables(text[found[0]:found[1]], inHeader)
		at = found[1]
	}
	return out + url.QueryEscape(text[at:])
}

// displayText formats a text for a comment: it writes marked variables as $NAME.
func displayText(text string) string { return encodedVariable.ReplaceAllString(text, "$$$1") }

// commandLine is a command as a shell gives it to a program.
type commandLine struct {
	words           []string
	stdin           string // input given in the command line, such as a here-document
	hasMoreCommands bool   // other commands follow
}

// readLine splits a command line like a POSIX shell, or like cmd.exe if it has the caret escapes of Windows.
func readLine(text string) (*commandLine, error) {
	text = strings.TrimSpace(text)
	if strings.Contains(text, `^"`) || strings.Contains(text, "^\n") {
		return &commandLine{words: windowsWords(text)}, nil
	}
	if strings.Contains(text, "`\n") { // PowerShell continues lines like this
		text = strings.ReplaceAll(text, "`\n", "\\\n")
	}
	line, err := shellLine(strings.TrimPrefix(text, "$ ")) // a prompt
	if err != nil {
		return nil, fmt.Errorf("the command cannot be read: %w", err)
	}
	return line, nil
}

// shellLine reads the first command of a text. It recovers from the panic that the shell library raises for some
// invalid escapes.
func shellLine(text string) (line *commandLine, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = errors.New("an escape in $'...' is not valid")
		}
	}()
	file, err := syntax.NewParser().Parse(strings.NewReader(text), "")
	if err != nil {
		return nil, err
	}
	if len(file.Stmts) == 0 {
		return &commandLine{}, nil
	}
	line = &commandLine{hasMoreCommands: len(file.Stmts) > 1}
	first := file.Stmts[0]
	for {
		if first.Background {
			return nil, errors.New("it ends at a &: put the URL in quotes")
		}
		both, isBinary := first.Cmd.(*syntax.BinaryCmd)
		if !isBinary {
			break
		}
		if both.Op != syntax.Pipe && both.Op != syntax.PipeAll { // A command after a pipe only processes the response.
			line.hasMoreCommands = true
		}
		first = both.X
	}
	call, isCall := first.Cmd.(*syntax.CallExpr)
	if !isCall {
		return nil, errors.New("must be a single command")
	}
	shell := &expand.Config{Env: expand.FuncEnviron(func(name string) string {
		if name == "HOME" { // for ~
			return variableMark + name + variableEnd
		}
		return ""
	})}
	if err := markVariables(first, shell); err != nil {
		return nil, err
	}
	for _, redirect := range first.Redirs {
		if err := line.redirect(shell, redirect); err != nil {
			return nil, err
		}
	}
	line.words, err = expand.Fields(shell, call.Args...)
	return line, withReason(err)
}

// withReason adds to an error of shell expansion why a job file cannot express the word.
func withReason(err error) error {
	if _, ok := errors.AsType[expand.UnexpectedCommandError](err); ok {
		return errors.New("it has another command in $( ): put what that prints into a variable, or write it here")
	}
	return err
}

// redirect records the input of a command: <<EOF, <<<text and <FILE. Output redirections have no effect on a request.
func (l *commandLine) redirect(shell *expand.Config, redirect *syntax.Redirect) (err error) {
	var text string
	switch redirect.Op {
	case syntax.Hdoc, syntax.DashHdoc:
		text = redirect.Hdoc.Lit()
		if redirect.Word.Lit() != "" { // expand only an unquoted <<EOF; <<'EOF' is literal
			text, err = expand.Document(shell, redirect.Hdoc)
		}
	case syntax.WordHdoc:
		text, err = expand.Literal(shell, redirect.Word)
		text += "\n"
	case syntax.RdrIn:
		var name string
		if name, err = expand.Literal(shell, redirect.Word); err == nil {
			var file *os.File
			if file, err = os.Open(name); err == nil {
				defer file.Close()
				var all []byte
				all, err = io.ReadAll(io.LimitReader(file, maxFile))
				text = string(all)
			}
		}
	default:
		return nil
	}
	l.stdin = text
	return withReason(err)
}

// markVariables replaces shell variables by markers, which convertVariables later turns into placeholders.
func markVariables(in syntax.Node, shell *expand.Config) (err error) {
	replace := func(parts []syntax.WordPart) {
		for i, p := range parts {
			variable, is := p.(*syntax.ParamExp)
			if !is || err != nil {
				continue
			}
			var text string
			text, err = markOf(variable, shell)
			parts[i] = &syntax.SglQuoted{Value: text}
		}
	}
	syntax.Walk(in, func(node syntax.Node) bool {
		switch node := node.(type) {
		case *syntax.Word:
			replace(node.Parts)
		case *syntax.DblQuoted:
			replace(node.Parts)
		}
		return err == nil
	})
	return err
}

var shellName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)

// markOf returns the encoded form (see variableMark) of $NAME, ${NAME} or ${NAME:-default}.
func markOf(p *syntax.ParamExp, shell *expand.Config) (string, error) {
	unknown := p.Excl || p.Length || p.Width || p.Index != nil || p.Slice != nil || p.Repl != nil || p.Names != 0
	defaultPart := ""
	if p.Exp != nil {
		switch p.Exp.Op {
		case syntax.DefaultUnset, syntax.DefaultUnsetOrNull, syntax.AssignUnset, syntax.AssignUnsetOrNull:
			if p.Exp.Word != nil {
				if err := markVariables(p.Exp.Word, shell); err != nil {
					return "", err
				}
			}
			text, err := expand.Literal(shell, p.Exp.Word)
			defaultPart = ":-" + text
			unknown = unknown || err != nil || strings.ContainsAny(text, "}|"+variableMark)
		case syntax.ErrorUnset, syntax.ErrorUnsetOrNull:
		default:
			unknown = true
		}
	}
	if unknown || !shellName.MatchString(p.Param.Value) {
		return "", fmt.Errorf("a job file has $NAME and ${NAME:-default}, but nothing for this form of $%s",
			p.Param.Value)
	}
	return variableMark + p.Param.Value + defaultPart + variableEnd, nil
}

// windowsWords splits a command line of cmd.exe into words. A caret escapes the next character, and a backslash escapes
// a quote.
func windowsWords(text string) (all []string) {
	var plain strings.Builder
	for i := 0; i < len(text); i++ {
		if text[i] == '^' && i+1 < len(text) {
			i++
			if text[i] == '\n' {
				if i+1 < len(text) && text[i+1] == '\n' { // an escaped line break that belongs to the argument
					i++
					plain.WriteByte('\n')
				}
				continue
			}
		}
		plain.WriteByte(text[i])
	}
	var word strings.Builder
	inQuotes, begun := false, false
	rest := plain.String()
	for i := 0; i < len(rest); i++ {
		slashes := 0
		for i < len(rest) && rest[i] == '\\' {
			slashes, i = slashes+1, i+1
		}
		quoted := i < len(rest) && rest[i] == '"'
		if slashes > 0 {
			begun = true
			if quoted {
				word.WriteString(strings.Repeat(`\`, slashes/2))
			} else {
				word.WriteString(strings.Repeat(`\`, slashes))
			}
		}
		switch {
		case i == len(rest):
		case quoted && slashes%2 == 0:
			inQuotes, begun = !inQuotes, true
		case !inQuotes && strings.IndexByte(" \t\n", rest[i]) >= 0:
			if begun {
				all = append(all, word.String())
			}
			word.Reset()
			begun = false
		default:
			word.WriteByte(rest[i])
			begun = true
		}
	}
	if begun {
		all = append(all, word.String())
	}
	return all
}
