package convert

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/core/load"
)

var (
	// secretName matches the words of the name of a secret, joined by spaces.
	secretName = regexp.MustCompile(`(password|passwd|passphrase|\bpwd)(confirm\w*|new|old)?\b|` +
		`((secret|token|apikey|sessid|sessionid)|` +
		`\b(pw|pass|passcode|auth|authorization|credentials?|cookie|session|session id|sid|csrf|xsrf|jwt|` +
		`signature|otp|totp|pin|cvv|cvc|card number|access key id|` +
		`(api|access|secret|private|auth|license|session) key))` +
		`( (new|old|current|confirm\w*|again|repeat|first|second|value))?$`)
	// settingName matches the words of a name that says something about a password, but does not have one.
	settingName = regexp.MustCompile(`\b(length|policy|strength|required|enabled|` +
		`expir\w+|at|date|days|type|url|email)$`)
	// secretValue matches a JSON Web Token, a private key, and a URL with a password.
	secretValue = regexp.MustCompile(`eyJ[\w-]+\.eyJ[\w-]+\.|PRIVATE KEY-----|://[^/\s:@]*:[^/\s@]+@`)
	authScheme  = regexp.MustCompile(`^[A-Za-z][\w-]* +`)
)

const (
	// minOpaque is the length from which a cookie, a key, or a path segment after a secret's name counts as a secret.
	minOpaque = 12
	// minRepeated is the length from which a known secret is recognized under any name. A shorter password, such as
	// "admin", may also be a user name.
	minRepeated = 8
)

func isSecretName(name string) bool {
	words := strings.Join(wordsOf(name), " ")
	return secretName.MatchString(words) && !settingName.MatchString(words)
}

// isCredential reports whether a field has a secret, by its name or by the form of its value.
func (f field) isCredential() bool {
	words := wordsOf(f.name)
	isKey := len(words) > 0 && words[len(words)-1] == "key" && !slices.Contains(words, "idempotency")
	switch {
	case secretValue.MatchString(f.value):
		return true
	case f.inPath:
		isOpaque := len(f.value) >= minOpaque && strings.ContainsFunc(f.value, isNoLowerCase)
		return isOpaque && (isKey || isSecretName(strings.TrimSuffix(f.name, "s")))
	case f.value == "true" || f.value == "false":
		return false
	}
	return isSecretName(f.name) || isKey && len(f.value) >= minOpaque
}

func isNoLowerCase(r rune) bool { return (r < 'a' || r > 'z') && r != '-' && r != '_' }

// secrets gives environment variables to the credentials of a recording. Equal values share one.
type secrets struct {
	remove    bool // if false, the credentials stay in the job file, and are only reported
	variables envNames
	values    []string // in the order of their first use
	uses      []string // for each value, its variable and its first use
	step      string   // the name of the step that is being converted
}

// shellVariables are set by shells and logins. A job would send their values, although the user has set nothing.
var shellVariables = strings.Fields("PWD OLDPWD HOME PATH USER USERNAME LOGNAME UID HOST HOSTNAME SHELL TERM LANG MAIL")

// placeholder returns what stands for a secret, or false if it stays in the file.
func (s *secrets) placeholder(name, value string) (string, bool) {
	wanted := strings.ToUpper(cmp.Or(strings.Join(wordsOf(name), "_"), "secret"))
	if slices.Contains(shellVariables, wanted) {
		wanted = "JOB_" + wanted
	}
	variable := s.variables.reserve(value, wanted)
	if !slices.Contains(s.values, value) {
		s.values = append(s.values, value)
		s.uses = append(s.uses, variable+" (first in "+cmp.Or(s.step, "a path")+")")
	}
	return "${secrets." + variable + "}", s.remove
}

// isRepeated reports whether a value is a known secret that is to be replaced wherever it occurs. A secret that is a
// plain lower-case word is not, because the same word may also be a name.
func (s *secrets) isRepeated(value string) bool {
	return s.remove && len(value) >= minRepeated && strings.ContainsFunc(value, isNoLowerCase) &&
		slices.Contains(s.values, value)
}

// repeated returns the secrets that are replaced wherever they are.
func (s *secrets) repeated() (all []substitution) {
	for _, value := range s.values {
		if s.isRepeated(value) {
			all = append(all, substitution{value, func() (string, bool) { return s.placeholder("", value) }})
		}
	}
	return all
}

// basic returns the value of the key basic for a header, or false if the header is to be kept.
func (s *secrets) basic(header, value string) (string, bool) {
	scheme, encoded, _ := strings.Cut(value, " ")
	plain, err := base64.StdEncoding.DecodeString(strings.TrimSpace(encoded))
	user, password, isPair := strings.Cut(string(plain), ":")
	isBasic := strings.EqualFold(header, "Authorization") && strings.EqualFold(scheme, "Basic")
	if !isBasic || err != nil || !isPair || strings.Contains(user, "${") {
		return "", false
	}
	if len(password) <= 1 && user != "" { // Some APIs take a key as the user, with no password or with an X.
		key, ok := s.placeholder("api key", user)
		return key + ":" + password, ok
	}
	if password == "" {
		return "", false
	}
	secret, ok := s.placeholder("password", password)
	if s.isRepeated(user) {
		user, _ = s.placeholder("", user)
	}
	return user + ":" + secret, ok
}

// notes returns what the user must know about the secrets.
func (s *secrets) notes() []string {
	switch {
	case len(s.uses) == 0:
		return nil
	case !s.remove:
		return []string{"This file has credentials of the recording. --no-secrets leaves them out."}
	}
	uses := strings.Join(s.uses, ", ")
	notes := []string{"Set these environment variables to the secrets that were sent: " + uses + "."}
	if len(s.uses) > load.MaxSecrets {
		notes = append(notes, fmt.Sprintf("A job has at most %d secrets: share some variables.", load.MaxSecrets))
	}
	return notes
}
