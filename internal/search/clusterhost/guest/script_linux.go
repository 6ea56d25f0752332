package guest

import (
	"bytes"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

// findInterpreter changes a program that is a script so that it runs the script's interpreter. A script in the folder
// of the test gets a relative path, so that runs do not depend on where that folder is.
func (p *Program) findInterpreter(content []byte, folder string) (err error) {
	line, _, _ := bytes.Cut(content, []byte("\n"))
	command, isScript := strings.CutPrefix(string(line), "#!")
	if !isScript {
		return nil
	}
	if strings.HasSuffix(command, "\r") {
		return fmt.Errorf("the lines of %s end in CR LF, so Linux finds no interpreter: convert them", p.Binary)
	}
	words := interpreterOf(command)
	if len(words) == 0 {
		return fmt.Errorf("the first line of the script %s names no interpreter", p.Binary)
	}
	script := p.Binary
	if relative, err := filepath.Rel(folder, script); err == nil && filepath.IsLocal(relative) {
		script = "./" + relative
	}
	p.Args = slices.Concat(words[1:], []string{script})
	if p.Binary, err = lookUp(words[0]); err != nil {
		return fmt.Errorf("the interpreter of %s: %w", script, err)
	}
	return nil
}

// interpreterOf returns the command that follows "#!". Linux passes all after the first word as one argument. The usual
// uses of env are resolved here, because the PATH of a guest is not the PATH of the user.
func interpreterOf(line string) []string {
	words := strings.Fields(line)
	if len(words) < 2 {
		return words
	}
	if filepath.Base(words[0]) == "env" {
		command := words[1:]
		if command[0] == "-S" && len(command) > 1 && !strings.ContainsAny(line, `"'\$`) {
			command = command[1:]
		} else {
			command = []string{strings.Join(command, " ")}
		}
		if !strings.HasPrefix(command[0], "-") && !strings.ContainsAny(command[0], "= ") {
			return command
		}
	}
	return []string{words[0], strings.TrimSpace(strings.TrimPrefix(strings.TrimSpace(line), words[0]))}
}
