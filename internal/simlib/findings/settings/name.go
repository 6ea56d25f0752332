package settings

import (
	"fmt"
	"strings"

	"github.com/windtunnel/windtunnel/sim/choice"
)

// maxName is the length to which a scenario's name is shortened in a file name. File systems allow 255 bytes, which
// must also fit the hash and the extensions of the files that accompany a failure file.
const maxName = 120

// FileName returns the name of a failure file, made of the last part of the scenario's name and the trace hash:
// "TestScenarios/stale-backpressure" gives "stale-backpressure-8f3a.json". A long name is cut off, and gets a hash of
// the whole name to keep it unique.
func FileName(scenario, traceHash string) string {
	last := scenario[strings.LastIndexByte(scenario, '/')+1:]
	// If last is a pattern like "^name$", it selects a subtest. Add the parent's name, because another test may have a
	// subtest with the same name and trace.
	if strings.HasPrefix(last, "^") {
		suite := strings.TrimSuffix(scenario, "/"+last)
		last = suite[strings.LastIndexByte(suite, '/')+1:] + "." + strings.Trim(last, "^$")
	}
	plain := strings.Map(func(r rune) rune {
		if r == '-' || r == '.' || r >= '0' && r <= '9' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' {
			return r
		}
		return '_'
	}, last)
	if len(plain) > maxName {
		plain = fmt.Sprintf("%s-%08x", plain[:maxName], uint32(choice.HashString(0, scenario)))
	}
	return plain + "-" + traceHash[:4] + ".json"
}
