package main

import (
	"fmt"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
)

// completionCommand prints a script that lets a shell complete commands and flags.
type completionCommand struct {
	Shell string `arg:"" help:"bash, zsh or fish." enum:"bash,zsh,fish"`
}

// Help returns what --help prints besides the flags.
func (completionCommand) Help() string {
	return "For the running shell:\n\n" +
		"    source <(windtunnel completion bash)\n" +
		"    source <(windtunnel completion zsh)\n" +
		"    windtunnel completion fish | source\n\n" +
		"For every new one, put that line into ~/.bashrc, ~/.zshrc or ~/.config/fish/config.fish."
}

// Run executes the command.
func (s *completionCommand) Run(c *console.Console) error {
	parser, err := kong.New(&commands{}, kong.Name("windtunnel"))
	if err != nil {
		return err
	}
	all := parser.Model.Leaves(true)
	c.Printf("%s", map[string]func([]*kong.Node) string{
		"bash": bashCompletion, "zsh": zshCompletion, "fish": fishCompletion,
	}[s.Shell](all))
	return nil
}

func bashCompletion(all []*kong.Node) string {
	var names []string
	var cases strings.Builder
	for _, command := range all {
		names = append(names, command.Name)
		var flags []string
		for _, f := range command.Flags {
			flags = append(flags, "--"+f.Name)
		}
		fmt.Fprintf(&cases, "    %s) words=%q ;;\n", command.Name, strings.Join(flags, " "))
	}
	return fmt.Sprintf(`_windtunnel() {
  local current=${COMP_WORDS[COMP_CWORD]} words=
  COMPREPLY=()
  if [ "$COMP_CWORD" -eq 1 ]; then
    COMPREPLY=($(compgen -W %q -- "$current"))
    return
  fi
  case $current in -*) ;; *) return ;; esac # a file: -o default completes it
  case ${COMP_WORDS[1]} in
%s  esac
  COMPREPLY=($(compgen -W "$words" -- "$current"))
}
complete -o default -F _windtunnel windtunnel
`, strings.Join(names, " "), cases.String())
}

func zshCompletion(all []*kong.Node) string {
	var names, cases strings.Builder
	for _, command := range all {
		fmt.Fprintf(&names, "    %s\n", quoted(command.Name+":"+command.Help))
		fmt.Fprintf(&cases, "    %s) flags=(\n", command.Name)
		for _, f := range command.Flags {
			spec := "--" + f.Name + "[" + strings.NewReplacer("[", "(", "]", ")", ":", `\:`).Replace(f.Help) + "]"
			if !f.IsBool() {
				spec += ":value:_files"
			}
			fmt.Fprintf(&cases, "      %s\n", quoted(spec))
		}
		cases.WriteString("    ) ;;\n")
	}
	return fmt.Sprintf(`_windtunnel() {
  local -a names flags
  names=(
%s  )
  if (( CURRENT == 2 )); then
    _describe command names
    return
  fi
  case $words[2] in
%s  esac
  shift words
  (( CURRENT-- ))
  _arguments $flags '*:file:_files'
}
compdef _windtunnel windtunnel
`, names.String(), cases.String())
}

func fishCompletion(all []*kong.Node) string {
	var b strings.Builder
	for _, command := range all {
		fmt.Fprintf(&b, "complete -c windtunnel -n __fish_use_subcommand -f -a %s -d %s\n", command.Name,
			fishQuoted(command.Help))
		for _, f := range command.Flags {
			value := " -r"
			if f.IsBool() {
				value = ""
			}
			short := ""
			if f.Short != 0 {
				short = " -s " + string(f.Short)
			}
			fmt.Fprintf(&b, "complete -c windtunnel -n '__fish_seen_subcommand_from %s' -l %s%s%s -d %s\n",
				command.Name, f.Name, short, value, fishQuoted(f.Help))
		}
	}
	return b.String()
}

// quoted returns a text as one word of a POSIX shell.
func quoted(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }

// fishQuoted returns a text as one word of fish.
func fishQuoted(text string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, "'", `\'`).Replace(text) + "'"
}
