package run

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/base/redact"
	"github.com/windtunnel/windtunnel/internal/search/gotest/narrative"
)

// This file keeps the secrets of a command line out of reports. Failure files and printed commands have
// ${secrets.NAME} in their place, which stands for an environment variable.

// withoutSecrets returns the settings w (the servers, setup command and environment that the flags give a test) without
// their secrets, and the environment variables that hold those secrets.
func (w With) withoutSecrets() (With, *redact.Variables) {
	const minUnique = 12 // A shorter value, as in DESKTOP_SESSION=ubuntu, may have other meanings.
	v := &redact.Variables{Lookup: os.LookupEnv}
	for _, variable := range os.Environ() { // The shell may have put such a value on the command line.
		name, value, _ := strings.Cut(variable, "=")
		if len(value) >= minUnique && redact.IsSecretName(name) && !isPath(value) {
			v.All = append(v.All, redact.Variable{Name: name, Value: value})
		}
	}
	w = w.withoutUnusedPasswords()
	w.Env = slices.Clone(w.Env)
	for i, variable := range w.Env {
		name, value, hasValue := strings.Cut(variable, "=")
		if !hasValue {
			value = os.Getenv(name)
		} else if v.ReplaceInCommand(variable) == variable && !slices.ContainsFunc(v.All, hasValueOf(value)) {
			continue
		}
		w.Env[i], v.All = name, slices.Insert(v.All, 0, redact.Variable{Name: name, Value: value})
	}
	for i, server := range w.Servers {
		w.Servers[i] = v.ReplaceInCommand(server)
	}
	w.Setup = v.ReplaceInCommand(w.Setup)
	return w, v
}

// isPath reports whether a value names a file or a folder, as PWD and GOOGLE_APPLICATION_CREDENTIALS do.
func isPath(value string) bool {
	_, err := os.Stat(value)
	return err == nil && filepath.IsAbs(value)
}

func hasValueOf(value string) func(redact.Variable) bool {
	return func(v redact.Variable) bool { return v.Value == value }
}

// HasSetupOf reports whether w and other have the same setup command. Either command may have variables in place of its
// secrets.
func (w With) HasSetupOf(other With) bool { return expand(w.Setup) == expand(other.Setup) }

// PublicArgs returns the arguments of a test or a service without their secrets.
func (w With) PublicArgs(args []string) []string {
	_, v := w.withoutSecrets()
	return v.ReplaceInArguments(args)
}

// SecretNames returns the variables that a replay needs for w and for the arguments of its test or service.
func (w With) SecretNames(args []string) (names []string) {
	public, v := w.withoutSecrets()
	for _, variable := range public.Env {
		if !strings.Contains(variable, "=") {
			names = append(names, variable)
		}
	}
	texts := slices.Concat(public.Servers, []string{public.Setup}, v.ReplaceInArguments(args))
	return append(names, redact.Names(strings.Join(texts, " "))...)
}

// Secrets returns what the reports of runs with w and some arguments must hide. It is nil if there are neither servers
// nor secrets.
func (w With) Secrets(args []string) *redact.Secrets {
	names := w.SecretNames(args)
	if !w.IsSet() && len(names) == 0 {
		return nil
	}
	_, v := w.withoutSecrets()
	v.ReplaceInArguments(args)
	secrets := v.Secrets()
	for _, name := range names {
		secrets.Declare(os.Getenv(name))
	}
	secrets.Learn(strings.Join(w.Servers, " "))
	return secrets
}

// Expand returns texts with the values of their variables. The error names a variable that is not set.
func Expand(texts ...string) (expanded []string, err error) {
	expanded = slices.Clone(texts)
	for i, text := range texts {
		if expanded[i], err = redact.Expand(text, os.Getenv); err != nil {
			return texts, err
		}
	}
	return expanded, nil
}

// expand is Expand for a text that Validate has accepted.
func expand(text string) string {
	expanded, _ := Expand(text)
	return expanded[0]
}

// hideSecrets removes secrets from the texts of a run that has its verdict. known has the secrets of the command line
// and the environment. A run with Options.Describe (isDescribed) learns further secrets from its recorded traffic. But
// a message that identifies a failure must be the same in every run, so only the secrets in known are removed from that
// message.
func (r *Result) hideSecrets(known *redact.Secrets, isDescribed bool) {
	if known == nil {
		return
	}
	if r.Secrets == nil {
		r.Secrets = known.Clone()
	}
	if isDescribed {
		narrative.LearnSecrets(r.Result)
	}
	if r.Failure != nil {
		f := *r.Failure
		f.Message, f.Stack = known.Hide(f.Message), known.Hide(f.Stack)
		if f.Invariant { // The key alone identifies a broken invariant.
			f.Message = r.Secrets.Hide(f.Message)
		}
		r.Failure = &f
	}
	hide := func(text *string) { *text = r.Secrets.Hide(*text) }
	if !r.Passed {
		r.Output = []byte(r.Secrets.Hide(string(r.Output)))
	}
	if node := r.Records.Node; node != nil {
		hide(&node.Output)
	}
	for i, e := range r.Records.Entries {
		if e.Kind == records.Gap || e.Kind == records.Unjudged {
			hide(&r.Records.Entries[i].Text)
		}
	}
	for i := range r.Skipped {
		hide(&r.Skipped[i].Reason)
	}
	for i := range r.Assertions {
		hide(&r.Assertions[i].Details)
	}
	for i := range r.Trace {
		hide(&r.Trace[i].Text)
	}
}
