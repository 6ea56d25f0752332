package redact

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Variable is an environment variable that stands for a secret.
type Variable struct{ Name, Value string }

// Variables replaces secrets by ${secrets.NAME}. Equal values share a variable. The zero value has none.
type Variables struct {
	All []Variable // in the order of their first use
	// Lookup, if it is set, finds the variables that exist already. Their names are used only for their own values.
	Lookup func(name string) (value string, ok bool)
}

// shellVariables are set by shells and logins. A job would send their values, although the user has set nothing.
//
//simvet:allow a table that nothing changes
var shellVariables = strings.Fields("PWD OLDPWD HOME PATH USER USERNAME LOGNAME UID HOST HOSTNAME SHELL TERM LANG MAIL")

// Name returns the variable for a value. A new variable is named after the value's field.
func (v *Variables) Name(field, value string) string {
	if i := slices.IndexFunc(v.All, func(o Variable) bool { return o.Value == value }); i >= 0 {
		return v.All[i].Name
	}
	base := strings.ToUpper(cmp.Or(strings.Join(Words(field), "_"), "secret"))
	if slices.Contains(shellVariables, base) {
		base = "JOB_" + base
	}
	name := base
	for n := 2; v.isTaken(name, value); n++ {
		name = fmt.Sprintf("%s_%d", base, n)
	}
	v.All = append(v.All, Variable{name, value})
	return name
}

func (v *Variables) isTaken(name, value string) bool {
	if v.Lookup != nil {
		if other, ok := v.Lookup(name); ok && other != value {
			return true
		}
	}
	return slices.ContainsFunc(v.All, func(o Variable) bool { return o.Name == name })
}

// Secrets returns the values of the variables.
func (v *Variables) Secrets() *Secrets {
	s := New()
	for _, variable := range v.All {
		s.Declare(variable.Value)
	}
	return s
}

// anyPlaceholder matches a placeholder of a job file, or a variable of a shell.
var anyPlaceholder = regexp.MustCompile(`\$\{[^!{}][^{}]*\}|^\$[A-Z_]+$`)

// Replace returns a text with variables in the place of some of its fields, and of the values that have variables
// already. Such a value stays if it is short or a plain word, because it may also be a name. Placeholders stay, too.
func (v *Variables) Replace(text string, found []Field) string {
	placeholders := anyPlaceholder.FindAllStringIndex(text, -1)
	touchesPlaceholder := func(f Field) bool {
		return anyPlaceholder.MatchString(f.Value) ||
			slices.ContainsFunc(placeholders, func(at []int) bool { return f.Start < at[1] && at[0] < f.End })
	}
	found = slices.DeleteFunc(slices.Clone(found), touchesPlaceholder)
	for _, f := range found {
		v.Name(f.Name, f.Value)
	}
	found = append(found, slices.DeleteFunc(inLayers(text, v.repetitions), touchesPlaceholder)...)
	for _, f := range slices.Backward(disjoint(found)) {
		text = text[:f.Start] + "${secrets." + v.Name(f.Name, f.Value) + "}" + text[f.End:]
	}
	return text
}

func (v *Variables) repetitions(text string) (found []Field) {
	for _, variable := range v.All {
		value := variable.Value
		if len(value) < minPart || IsCommon(value) || errorCode.MatchString(value) {
			continue
		}
		for start := index(text, value, 0); start >= 0; start = index(text, value, start+len(value)) {
			found = append(found, Field{variable.Name, value, start, start + len(value)})
		}
	}
	return found
}

var secretPlaceholder = regexp.MustCompile(`\$\{secrets\.(\w+)\}`)

// Expand reverses Replace with the variables of Lookup, and adds those that it uses. The error names a variable that is
// not set.
func (v *Variables) Expand(text string) (expanded string, err error) {
	expanded = secretPlaceholder.ReplaceAllStringFunc(text, func(placeholder string) string {
		name := secretPlaceholder.FindStringSubmatch(placeholder)[1]
		value, _ := v.Lookup(name)
		if value == "" {
			err = cmp.Or(err, fmt.Errorf("the environment variable %s is not set: set it to the secret", name))
		} else if !slices.Contains(v.All, Variable{name, value}) {
			v.All = append(v.All, Variable{name, value})
		}
		return value
	})
	return expanded, err
}
