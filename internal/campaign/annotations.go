package campaign

import (
	"fmt"
	"io"
	"regexp"
	"strings"
)

// position matches the key of an assertion or a panic: file:line, relative to its module. Those of Go tests may begin
// with what happened there: "data race at cache.go:22".
var position = regexp.MustCompile(`^(?:[a-z ]+ at )?(.+\.go):(\d+)$`)

// Annotations writes a GitHub workflow command for every failure that has none yet. GitHub shows it beside the code if
// the key of the failure is a position. A broken invariant has no position.
func Annotations(out io.Writer, r Result) {
	for _, err := range r.Unreadable {
		annotate(out, "", "a failure file could not be replayed", err.Error())
	}
	for _, s := range r.Scenarios {
		if s.Diverged != nil {
			annotate(out, "", s.Scenario+": not deterministic", s.Diverged.Error())
		}
		if len(s.Unknown) > 0 {
			annotate(out, "", s.Scenario+": a history took too long to check", strings.Join(s.Unknown, "\n"))
		}
		for _, f := range s.Failures {
			if !f.Annotated {
				Annotate(out, s.Scenario, f)
			}
		}
	}
}

// Annotate writes the workflow command for one failure. Set Failure.Annotated if Annotations follows.
func Annotate(out io.Writer, scenario string, f Failure) {
	where := ""
	if at := position.FindStringSubmatch(f.Cause.Key); at != nil && !f.Cause.Invariant {
		where = fmt.Sprintf("file=%s,line=%s,", inProperty.Replace(inRepository(at[1])), at[2])
	}
	text := f.Cause.Message
	if f.File != "" {
		text += "\nreplay: " + f.replayCommand()
	}
	annotate(out, where, scenario+": "+f.Cause.Key, text)
}

// The characters that GitHub requires to be escaped in messages and in property values.
var (
	inMessage  = strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A")
	inProperty = strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A", ":", "%3A", ",", "%2C")
)

// AnnotateProblem writes a problem that has no position in the code.
func AnnotateProblem(out io.Writer, title string, problem error) {
	annotate(out, "", title, problem.Error())
}

func annotate(out io.Writer, where, title, text string) {
	fmt.Fprintf(out, "::error %stitle=%s::%s\n", where, inProperty.Replace(title), inMessage.Replace(text))
}
