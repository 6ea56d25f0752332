package findings

import (
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/windtunnel/windtunnel/sim/explore"
)

// keyWithPosition matches a failure's key that has a position: "cache.go:22", or "data race at cache.go:22".
var keyWithPosition = regexp.MustCompile(`^(?:[a-z ]+ at )?(.+?\.go):(\d+)(?: (?:called from|and) .+)?$`)

// Position returns the line that identifies a failure, with its file relative to its module. A broken invariant has no
// position.
func Position(f *explore.Failure) (file, line string, ok bool) {
	at := keyWithPosition.FindStringSubmatch(f.Key)
	if at == nil || f.Invariant {
		return "", "", false
	}
	return at[1], at[2], true
}

// Annotations writes a GitHub workflow command for every failure and problem that is not annotated yet.
func (r Report) Annotations(out io.Writer) {
	for _, c := range r.Cases {
		if c.fails() && !c.Annotated {
			c.Annotate(out)
		}
	}
}

// Annotate writes the workflow command for one case. GitHub shows it beside the code if its cause has a position.
func (c Case) Annotate(out io.Writer) {
	where, text := "", c.Message
	if file, line, ok := Position(&c.Cause); ok {
		where = fmt.Sprintf("file=%s,line=%s,", inProperty.Replace(inRepository(file)), line)
	}
	if c.Verdict == Undecided {
		text = c.Text
	}
	if c.Replay != "" {
		text += "\nreplay: " + c.Replay
	}
	fmt.Fprintf(out, "::error %stitle=%s::%s\n", where, inProperty.Replace(c.Title), inMessage.Replace(text))
}

// The characters that GitHub requires to be escaped in messages and in property values.
var (
	inMessage  = strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A")
	inProperty = strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A", ":", "%3A", ",", "%2C")
)
