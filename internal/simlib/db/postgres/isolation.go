package postgres

import (
	"regexp"
	"strings"
)

const levelPattern = `(serializable|repeatable\\? read|read\\? committed|read\\? uncommitted)`

// These patterns match statements that set the isolation level of the open transaction (levelClause, levelOfNow), that
// set the default level (defaultLevel), or that may affect the default in any way (aboutDefault).
var (
	levelClause  = regexp.MustCompile(`(?i)^(?:begin|start|set transaction)\b[^;]*isolation level ` + levelPattern)
	levelOfNow   = regexp.MustCompile(`(?i)^set (?:local )?transaction_isolation\W+(?:to\W+)?` + levelPattern)
	defaultLevel = regexp.MustCompile(
		`(?i)(?:default_transaction_isolation\W+(?:to\W+)?|session characteristics.*isolation level )` + levelPattern)
	aboutDefault = regexp.MustCompile(
		`(?i)default_transaction_isolation|session characteristics|^(?:reset|discard) all`)
)

// DefaultIsolation returns the default level that a setting, a startup message or a statement sets, or nothing.
func DefaultIsolation(text string) string { return levelIn(defaultLevel, text) }

func levelIn(pattern *regexp.Regexp, text string) string {
	match := pattern.FindStringSubmatch(text)
	if match == nil {
		return ""
	}
	return strings.ToLower(strings.ReplaceAll(match[1], `\`, ""))
}

// noteIsolation updates the isolation level after a statement of the open transaction has succeeded. If the effect of
// the statement is in doubt, the level is unknown from then on.
func (d *decoder) noteIsolation(text string) {
	for _, pattern := range []*regexp.Regexp{levelClause, levelOfNow} {
		if level := levelIn(pattern, text); level != "" {
			d.Open.Isolation = level
		}
	}
	switch word, _, _ := strings.Cut(strings.ToLower(text), " "); {
	case word == "show" || !aboutDefault.MatchString(text):
	case word == "alter": // ALTER DATABASE or ALTER ROLE changes the default of later sessions.
		d.Log.Isolation = ""
	case word == "set" && len(d.Open.Statements) == 1: // Outside a transaction block, SET cannot be rolled back.
		d.Isolation = DefaultIsolation(text)
	default:
		d.Isolation = ""
	}
}
