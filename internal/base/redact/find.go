package redact

import (
	"cmp"
	"encoding/base64"
	"regexp"
	"slices"
	"strings"
)

// Find returns the credentials in a URL, a body or a command, in their order and without overlaps.
func Find(text string) []Field { return disjoint(credentials(text, false)) }

// credentials returns the credentials of a text, which may overlap. With hasRemarks, the text may be an error message
// or a log, in which a field such as "password" may hold a remark ("too short") instead of a credential.
func credentials(text string, hasRemarks bool) []Field {
	return searchDecodings(text, func(layer string) (found []Field) {
		scan(layer, func(f Field, at place) {
			if f.isCredential(at, hasRemarks) {
				found = append(found, f)
			}
		})
		return slices.DeleteFunc(append(found, findByPattern(layer)...), func(f Field) bool {
			return standIn.MatchString(f.Value)
		})
	})
}

// standIn matches the placeholders that a message or a file may already have in place of a secret.
var standIn = regexp.MustCompile(`^(\$\{[\w.|-]+\}|PASSWORD|\*\*\*)$`)

// isCredential reports whether a field holds a credential. at is the syntax in which the field was found: /name/value
// (asSegment), name=value (asParameter), or "name: value" (inProse), for example. A value is opaque if it looks random,
// and not like a word or a file name.
func (f Field) isCredential(at place, hasRemarks bool) bool {
	switch {
	case at == asSegment:
		return (IsSecretName(strings.TrimSuffix(f.Name, "s")) || isKeyName(f.Name)) && isOpaque(f.Value)
	case at == asParameter && slices.Contains([]string{"code", "ticket", "sig", "key"}, f.Name):
		return isOpaque(f.Value) || !hasRemarks && hasSecretName(f.Name, f.Value) // as in OAuth, CAS and signed URLs
	case at == inProse:
		return len(f.Value) >= minSubstring && IsSecretName(f.Name) && !isRemark(f.Value) &&
			!strings.Contains(f.Value, "/")
	case hasRemarks:
		return IsSecretName(f.Name) && !isRemark(f.Value)
	}
	return hasSecretName(f.Name, f.Value)
}

// disjoint sorts fields by position. Where fields overlap, it keeps the field that starts first, and then the longest.
func disjoint(all []Field) (kept []Field) {
	slices.SortStableFunc(all, func(a, b Field) int { return cmp.Or(a.Start-b.Start, b.End-a.End) })
	for _, f := range all {
		if len(kept) == 0 || f.Start >= kept[len(kept)-1].End {
			kept = append(kept, f)
		}
	}
	return kept
}

// FindInValue is Find for a text that is the whole value of a name-value pair.
func FindInValue(name, text string) []Field {
	if hasSecretName(name, text) {
		return []Field{{name, text, 0, len(text)}}
	}
	return Find(text)
}

var anyScheme = regexp.MustCompile(`^[A-Za-z][\w-]* +`)

// FindInHeader is Find for the value of a header. It does not report the scheme of an authorization, such as Bearer, or
// cookies that look like preferences.
func FindInHeader(name, value string) (found []Field) {
	switch strings.ToLower(name) {
	case "authorization", "proxy-authorization":
		if start := len(anyScheme.FindString(value)); start < len(value) && value[start:] != Hidden {
			return []Field{{"token", value[start:], start, len(value)}}
		}
		return nil
	case "cookie", "set-cookie":
		for _, f := range cookies(name, value) {
			if IsCredential(f.Name, f.Value) {
				found = append(found, f)
			} else if len(f.Value) >= minSecretLength {
				found = append(found, Field{f.Name + " cookie", f.Value, f.Start, f.End})
			}
		}
		return found
	}
	if len(value) >= minSecretLength && IsSecretHeader(name) {
		return []Field{{name, value, 0, len(value)}}
	}
	return FindInValue(name, value)
}

// cookies returns the cookies of a header, if it is Cookie or Set-Cookie.
func cookies(header, list string) (all []Field) {
	if strings.EqualFold(header, "Set-Cookie") {
		list, _, _ = strings.Cut(list, ";")
	} else if !strings.EqualFold(header, "Cookie") {
		return nil
	}
	at := 0
	for pair := range strings.SplitSeq(list, ";") {
		name, value, hasName := strings.Cut(pair, "=")
		if !hasName {
			name, value = "", strings.TrimLeft(pair, " ")
		}
		if end := at + len(pair); value != "" {
			all = append(all, Field{strings.TrimSpace(name), value, end - len(value), end})
		}
		at += len(pair) + len(";")
	}
	return all
}

// Login returns the USER:PASSWORD in the value of an Authorization header. It is not ok for other schemes than Basic.
func Login(authorization string) (_ string, ok bool) {
	scheme, encoded, _ := strings.Cut(authorization, " ")
	plain, err := base64.StdEncoding.DecodeString(strings.TrimSpace(encoded))
	return string(plain), strings.EqualFold(scheme, "Basic") && err == nil && slices.Contains(plain, ':')
}

// FindInLogin is Find for USER:PASSWORD. Some APIs take a key as the user, with no password or with an X.
func FindInLogin(login string) []Field {
	switch user, password, _ := strings.Cut(login, ":"); {
	case len(password) <= 1 && user != "":
		return []Field{{"api key", user, 0, len(user)}}
	case password != "":
		return []Field{{"password", password, len(login) - len(password), len(login)}}
	}
	return nil
}
