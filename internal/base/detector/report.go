package detector

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// Report is a data race.
type Report struct {
	Accesses [2]Access // the earlier access first
	text     string
}

// Access is one side of a data race.
type Access struct {
	Goroutine int // see HideGoroutine; 0 for the main goroutine
	IsWrite   bool
	Stack     []Frame // the innermost call first
}

// Frame is a call in a stack.
type Frame struct {
	Function, File string
	Line           int
}

const separator = "==================\n"

var accessHeading = regexp.MustCompile(`(?i)(read|write) at 0x\w+ by (?:main goroutine|goroutine (\d+)):$`)

// parseReports parses what the detector has printed, which must be at least one report.
func parseReports(printed string) (reports []Report, _ error) {
	for text := range strings.SplitSeq(printed, separator) {
		body, isRace := strings.CutPrefix(text, "WARNING: DATA RACE\n")
		if !isRace {
			continue
		}
		r := Report{text: text}
		for i := range r.Accesses {
			var paragraph string
			paragraph, body, _ = strings.Cut(body, "\n\n")
			access, ok := parseAccess(paragraph)
			if !ok {
				return nil, fmt.Errorf("the detector's report has an unknown form:\n%s", text)
			}
			r.Accesses[1-i] = access
		}
		reports = append(reports, r)
	}
	if len(reports) == 0 {
		return nil, fmt.Errorf("the detector's report is lost; is the disk full? It has written %q", printed)
	}
	return reports, nil
}

func parseAccess(paragraph string) (a Access, ok bool) {
	lines := strings.Split(paragraph, "\n")
	heading := accessHeading.FindStringSubmatch(lines[0])
	if heading == nil {
		return a, false
	}
	a.IsWrite = strings.EqualFold(heading[1], "write")
	a.Goroutine, _ = strconv.Atoi(heading[2]) // The main goroutine has no number.
	for lines = lines[1:]; len(lines) >= 2; lines = lines[2:] {
		place, _, _ := strings.Cut(strings.TrimSpace(lines[1]), " +0x")
		colon := strings.LastIndexByte(place, ':')
		line, err := strconv.Atoi(place[colon+1:])
		if colon < 0 || err != nil {
			return a, false
		}
		a.Stack = append(a.Stack, Frame{strings.TrimSuffix(strings.TrimSpace(lines[0]), "()"), place[:colon], line})
	}
	return a, true
}
