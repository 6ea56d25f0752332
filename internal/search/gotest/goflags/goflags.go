// Package goflags translates the flags of go test and go build into the flags of windtunnel test. Each flag is either
// translated, or refused with a message that says what to use instead. A rule decides that for each flag that go help
// names.
//
// A flag with one dash belongs to the go command if that knows it, and otherwise to the test binary. A flag with two
// dashes belongs to windtunnel, unless only the go command knows it. Not promised: a flag of a later release of Go has
// no rule, and reaches the test binary.
//
//simvet:outside it runs in no World
package goflags

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Own has the flags of windtunnel test itself by name, and whether each takes a value.
type Own map[string]bool

// Translate replaces the go command's flags in args by the flags of windtunnel test. As under go test, the test binary
// gets what follows -args, and each unknown flag with one dash.
func Translate(args []string, own Own) (translated []string, _ error) {
	for len(args) > 0 {
		switch {
		case isArgs(args[0]):
			return append(translated, forBinary(args[1:]...)...), nil
		case args[0] == "--" && slices.ContainsFunc(translated, isDebug): // The rest is for the debugger.
			return append(translated, args...), nil
		case args[0] == "--":
			return append(translated, afterDashes(args[1:])...), nil
		}
		words, used, err := translateFirst(args, own)
		if err != nil {
			return nil, err
		}
		translated, args = append(translated, words...), args[used:]
	}
	return translated, nil
}

// afterDashes translates what follows "--": each flag is for the test binary, and the other words are packages.
func afterDashes(args []string) (translated []string) {
	for len(args) > 0 {
		words := args[:1]
		switch {
		case isArgs(args[0]):
			return append(translated, forBinary(args[1:]...)...)
		case strings.HasPrefix(args[0], "-"):
			words = testFlag(args)
		}
		translated, args = append(translated, words...), args[len(words):]
	}
	return translated
}

// testFlag translates the first argument, which is a flag of the test binary. It also takes the second argument if that
// may be the flag's value.
func testFlag(args []string) []string {
	if len(args) > 1 && !strings.Contains(args[0], "=") && mayBeValue(args[1]) {
		return forBinary(args[:2]...)
	}
	return forBinary(args[0])
}

func isArgs(arg string) bool  { return arg == "-args" || arg == "--args" }
func isDebug(arg string) bool { return strings.HasPrefix(arg, "--debug") }

// forBinary wraps each argument in --arg, which passes it to the test binary.
func forBinary(args ...string) (flags []string) {
	for _, arg := range args {
		flags = append(flags, "--arg="+arg)
	}
	return flags
}

// translateFirst translates the first argument, and returns how many arguments belong to it.
func translateFirst(args []string, own Own) (words []string, used int, _ error) {
	if len(args[0]) < 2 || args[0][0] != '-' || args[0] == "-h" {
		return args[:1], 1, nil
	}
	hasTwoDashes := args[0][1] == '-'
	name, value, hasValue := strings.Cut(strings.TrimLeft(args[0], "-"), "=")
	ownTakesValue, isOwn := own[name]
	goName := strings.TrimPrefix(name, "test.")
	r, isGo := rules()[goName]
	switch {
	case hasTwoDashes && (isOwn || !isGo), name == "help": // The parser of the command explains a wrong name.
		used = 1
		if ownTakesValue && !hasValue && len(args) > 1 {
			used = 2
		}
		return args[:used], used, nil
	case !isGo && isOwn:
		return nil, 0, fmt.Errorf(
			"-%s: write --%[1]s for the flag of windtunnel, or -args -%[1]s for one of your tests", name)
	case !isGo:
		words = testFlag(args)
		return words, len(words), nil
	}
	used = 1
	switch {
	case hasValue, r.translate == nil:
	case r.isBool:
		value = "true"
	case len(args) == 1:
		return nil, 0, fmt.Errorf("-%s needs a value", name)
	default:
		value, used = args[1], 2
	}
	if r.isBool && (goName != "buildvcs" || value != "auto") {
		on, err := strconv.ParseBool(cmp.Or(value, "true"))
		if err != nil {
			return nil, 0, fmt.Errorf("-%s is %q, must be true or false", name, value)
		}
		value = strconv.FormatBool(on)
		if !on && r.translate == nil {
			return nil, used, nil
		}
	}
	if r.translate != nil {
		if words, ok := r.translate(goName, value); ok {
			return words, used, nil
		}
		name += "=" + value
	}
	return nil, 0, fmt.Errorf("-%s: %s", name, strings.ReplaceAll(r.advice, "VALUE", value))
}

// mayBeValue reports whether the argument after an unknown flag is neither a flag nor a pattern of packages. A
// folder such as ./bank is a pattern if it has tests.
func mayBeValue(arg string) bool {
	tests, _ := filepath.Glob(filepath.Join(arg, "*_test.go")) // A malformed glob pattern matches no tests.
	isPackage := arg == "." || strings.HasSuffix(arg, "...") || strings.HasPrefix(arg, ".") && len(tests) > 0
	return !isPackage && !strings.HasPrefix(arg, "-")
}
