package journey

import (
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/redact"
)

// DescribeOutput returns what a program has printed, without secrets, as lines that follow a heading in an error
// message. Of a long text it keeps both ends, because Go and Node.js print the cause of a crash first, and Python last.
// It also keeps the first lines between them that name an error.
func (s Spec) DescribeOutput(heading, output string) string {
	const atEachEnd, maxErrors = 8, 4
	secrets := redact.New()
	s.Journeys.AddSecrets(secrets)
	lines := slices.Collect(strings.Lines(strings.TrimSpace(secrets.Hide(output))))
	if len(lines) == 0 {
		return ""
	}
	namesError := regexp.MustCompile(`(Error|Exception)( \[\w+\])?:|\b(ERROR|FATAL|[Ff]atal|panic:|error:)`).MatchString
	var kept []string
	errors := 0
	for i, line := range lines {
		switch {
		case i < atEachEnd, i >= len(lines)-atEachEnd:
			kept = append(kept, line)
		case errors < maxErrors && namesError(line):
			kept, errors = append(kept, line), errors+1
		case kept[len(kept)-1] != "...\n":
			kept = append(kept, "...\n")
		}
	}
	return "\n" + heading + " has printed:\n| " + strings.Join(kept, "| ")
}
