package redact

import (
	"regexp"
	"slices"
	"strings"
)

var (
	// secretName matches the words of the name of a secret, joined by spaces.
	secretName = regexp.MustCompile(`(password|passwd|passphrase|\bpwd)(confirm\w*|new|old)?\b|` +
		`((secret|token|apikey|sessid|sessionid)|` +
		`\b(pw|pass|passcode|auth|authorization|credentials?|cookie|session|session id|sid|csrf|xsrf|jwt|` +
		`signature|otp|totp|pin|cvv|cvc|card number|access key id|` +
		`(api|access|secret|private|auth|license|session|signing|encryption) key))` +
		`( (new|old|current|confirm\w*|again|repeat|first|second|value|base))?$`)
	// settingName matches the words of a name that describes a password, such as its length, but does not hold one.
	settingName = regexp.MustCompile(`\b(length|policy|strength|required|enabled|` +
		`expir\w+|at|date|days|type|url|email|file|error|errors|message)$`)

	nameWord = regexp.MustCompile(`[A-Z]+s\b|[A-Z]?[a-z]+|[A-Z]+`)
	// afterInitialism matches the boundary in a name such as APIKey, but not in IDs.
	afterInitialism = regexp.MustCompile(`([A-Z])([A-Z](?:[a-rt-z]|s[a-z]))`)
	// errorCode matches what a service says about a field, if that is not a sentence: required, TOO_SHORT, Expired.
	errorCode = regexp.MustCompile(`^([A-Za-z][a-z]{0,13}|[A-Z]{1,14})(_[a-z]{1,14}|_[A-Z]{1,14}){0,3}[.!]?$`)
)

// stems has a substring of each name that secretName matches. Most names contain no stem, which is cheaper to check
// than the regular expression.
//
//simvet:allow a table that nothing changes
var stems = strings.Fields("pass pw secret token key sess auth credential cookie sid srf jwt sig otp pin cv card")

// commonWords are usual default and example values. They are no real secrets, and they occur in reports with other
// meanings.
//
//simvet:allow a table that nothing changes
var commonWords = strings.Fields("true false null none undefined test testing example string default changeme " +
	"password passwd secret token admin root user guest demo local localhost 127.0.0.1 postgres mysql redis " +
	"production development staging debug info error disable wrong invalid")

const (
	// minSecretLength is the length from which a cookie, a key, or a path segment after a secret's name counts as a
	// secret.
	minSecretLength = 12
	// minWord is the length from which a known value is hidden wherever it is a whole word, and minSubstring the length
	// from which it is also hidden within a word.
	minWord, minSubstring = 4, 8
)

// Words returns the words of a name such as feed_id, feedID or X-Feed-Id, in lower case.
func Words(name string) []string {
	words := nameWord.FindAllString(afterInitialism.ReplaceAllString(name, "$1 $2"), -1)
	for i := range words {
		words[i] = strings.ToLower(words[i])
	}
	return words
}

func containsAny(name string, parts ...string) bool {
	name = strings.ToLower(name)
	return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(name, part) })
}

// IsSecretName reports whether a name, such as newPassword or X-Api-Key, says that its value is a secret.
func IsSecretName(name string) bool {
	if len(name) < len("pw") || !containsAny(name, stems...) {
		return false
	}
	words := strings.Join(Words(name), " ")
	return secretName.MatchString(words) && !settingName.MatchString(words)
}

// IsSecretHeader reports whether a header may grant access. Services invent names for such headers, so it accepts more
// names than IsSecretName.
func IsSecretHeader(name string) bool {
	return containsAny(name, "token", "secret", "password", "api-key", "apikey", "signature", "session") ||
		IsSecretName(name) && !strings.HasPrefix(strings.ToLower(name), "access-control-")
}

// isKeyName reports whether a name ends with "key", as do the names of many secrets and of many other things.
func isKeyName(name string) bool {
	if !containsAny(name, "key") {
		return false
	}
	words := Words(name)
	return len(words) > 0 && words[len(words)-1] == "key" && !slices.Contains(words, "idempotency")
}

// IsCredential reports whether a value is a secret, by its name or by its form.
func IsCredential(name, value string) bool {
	return hasSecretName(name, value) || len(findByPattern(value)) > 0
}

func hasSecretName(name, value string) bool {
	switch value {
	case "", "true", "false", "null", Hidden:
		return false
	}
	return IsSecretName(name) || len(value) >= minSecretLength && isKeyName(name)
}

// IsCommon reports whether a value is so short or so usual that its occurrence in a text is probably not the secret.
func IsCommon(value string) bool {
	return len(value) < minWord || slices.Contains(commonWords, strings.ToLower(value))
}

// isRemark reports whether the value of a field such as "password" is an error message about that field, such as "is
// too short", and not the secret itself.
func isRemark(value string) bool {
	return IsCommon(value) || errorCode.MatchString(value) ||
		strings.Contains(value, " ") && !schemeAndToken.MatchString(value)
}

// isOpaque reports whether a segment of a path or a parameter looks random, and not like a word or a file.
func isOpaque(value string) bool {
	return len(value) >= minSecretLength && !fileName.MatchString(value) &&
		(strings.ContainsAny(value, "0123456789") || len(value) >= 2*minSecretLength && value != strings.ToLower(value))
}

var (
	fileName       = regexp.MustCompile(`\.[a-z]{1,4}$`)
	schemeAndToken = regexp.MustCompile(`^(?i:bearer|basic|token) \S{8,}$`)
)

// forms are patterns that recognize a secret without its name. The last group of a pattern is the secret, and a pattern
// is tried only if the text contains one of the substrings in marks. A closing delimiter is optional where the text may
// be cut off.
//
//simvet:allow a table that nothing changes
var forms = []struct {
	name    string
	marks   []string
	pattern *regexp.Regexp
}{
	{"token", []string{"eyJ"}, regexp.MustCompile(`(eyJ[\w-]+\.eyJ[\w-]*(?:\.[\w-]*)?)`)}, // a JSON Web Token
	{"private key", []string{"PRIVATE KEY-----"}, regexp.MustCompile(
		`(-----BEGIN [A-Z ]*PRIVATE KEY-----[\w\s+/=\\]*(?:-----END [A-Z ]*PRIVATE KEY-----)?)`)},
	{"password", []string{"://"}, regexp.MustCompile(`(\w*)://([^/\s:@"]*):([^/\s"]+)@`)},
	{"password", []string{"@tcp(", "@unix("}, regexp.MustCompile(`\w:([^\s:"]+)@(?:tcp|unix)\(`)}, // MySQL for Go
	{"token", []string{"Bearer "}, regexp.MustCompile(`Bearer ([\w.~+/-]*\d[\w.~+/-]{6,}=*|[\w.~+/-]{16,}=*)`)},
	{"token", []string{"k_live_", "k_test_", "ghp_", "gho_", "ghs_", "github_pat_", "glpat-", "xox", "AKIA"},
		regexp.MustCompile(`\b((?:[sr]k_(?:live|test)_|gh[pos]_|github_pat_|glpat-|xox[abp]-|AKIA)[\w-]{12,})`)},
}

// findByPattern returns the secrets in a text that match one of the forms.
func findByPattern(text string) (found []Field) {
	for _, form := range forms {
		if !slices.ContainsFunc(form.marks, func(mark string) bool { return strings.Contains(text, mark) }) {
			continue
		}
		for _, m := range form.pattern.FindAllStringSubmatchIndex(text, -1) {
			f := Field{Name: form.name, Start: m[len(m)-2], End: m[len(m)-1]}
			f.Value = text[f.Start:f.End]
			if isURL := form.pattern.NumSubexp() == 3; isURL {
				if f.Value == text[m[4]:m[5]] { // A password that equals the user's name is a default.
					continue
				}
				f.Name, f.Value = text[m[2]:m[3]]+" "+f.Name, percent().unescaped(f.Value)
			}
			found = append(found, f)
		}
	}
	return found
}
