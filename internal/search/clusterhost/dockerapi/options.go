package dockerapi

import (
	"slices"
	"strings"
)

// options lists the simulated command-line options of a program. In each list, spaces separate the options, and "|"
// separates the spellings of one option.
type options struct {
	values, switches string // the options that take a value, and the options that take none
	stopsAtOperand   bool   // The first operand ends the options.
}

// option is an option on a command line, named by its first spelling.
type option struct{ name, value string }

type givenOptions []option

func (all givenOptions) has(name string) bool {
	return slices.ContainsFunc(all, func(o option) bool { return o.name == name })
}

// last returns the value of the last occurrence of an option, or "".
func (all givenOptions) last(name string) string {
	for _, o := range slices.Backward(all) {
		if o.name == name {
			return o.value
		}
	}
	return ""
}

// firstSpelling returns the first spelling of an option in a list, or "" if the list lacks the option.
func firstSpelling(list, spelling string) string {
	for entry := range strings.FieldsSeq(list) {
		if spellings := strings.Split(entry, "|"); slices.Contains(spellings, spelling) {
			return spellings[0]
		}
	}
	return ""
}

// parse reads a command as getopt_long does, and refuses unknown options.
func (known options) parse(command []string) (given givenOptions, operands []string, err error) {
	for args := slices.Clone(command[1:]); len(args) > 0; args = args[1:] {
		if len(args[0]) < 2 || args[0][0] != '-' || known.stopsAtOperand && len(operands) > 0 {
			operands = append(operands, args[0])
			continue
		}
		spelling, attached, isAttached := strings.Cut(args[0], "=")
		if !strings.HasPrefix(args[0], "--") {
			spelling, attached, isAttached = args[0][:2], args[0][2:], len(args[0]) > 2
		}
		switch name, switched := firstSpelling(known.values, spelling), firstSpelling(known.switches, spelling); {
		case name != "" && isAttached:
			given = append(given, option{name, attached})
		case name != "" && len(args) > 1:
			given, args = append(given, option{name, args[1]}), args[1:]
		case switched != "" && !isAttached:
			given = append(given, option{name: switched})
		case switched != "" && len(spelling) == 2: // More short options follow in the same word.
			given, args = append(given, option{name: switched}), slices.Insert(args, 1, "-"+attached)
		default:
			return nil, nil, refuse("the option %s of %s", spelling, command[0])
		}
	}
	return given, operands, nil
}
