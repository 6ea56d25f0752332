package evidence

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/sim/explore"
)

// A Scope says how exactly delays are aimed.
type Scope int

// The scopes, the narrowest first.
const (
	AtLines     Scope = iota
	InFunctions       // anywhere in the functions of the lines, which remain when a fix rewrites a line
	Scopes            // the number of scopes
)

// A Provocation says how new runs can provoke a failure, and how often they have.
type Provocation struct {
	Aims  []Aim // none if the failure needs no delay
	Rates [Scopes]Rate
}

// An Aim is one of the delays that a failure needs, described by its stack.
type Aim struct {
	Kind   uint8       // an overlay.Kind
	Rank   bool        // Kind is the rank of a goroutine that is started there
	Points [Scopes]int // how many points of the failing run had such a stack
	Stack  []Anchor    // the line of the delay, and perhaps one of its callers
}

// An Anchor is a line with its position among the equal lines of its function. Only the module's have a text.
type Anchor struct {
	Line
	Nth, Of int // Its function has Of lines with its text, and Nth of them precede it.
}

// The first version of the settings of a Provocation. A change of their meaning, such as other frequencies for the
// delays, needs another prefix: the stored rates would no longer apply.
const (
	aimPrefix    = "aimed v1 "
	aimFormat    = "kind %d, rank %t, %d points at its lines, %d in their functions"
	anchorFormat = "%d/%d"
)

var aimedRateSettings = [Scopes]string{aimPrefix + "rate at lines", aimPrefix + "rate in functions"}

func aimSetting(aim int) string { return fmt.Sprint(aimPrefix, "delay ", aim+1) }

func anchorSetting(aim, frame int) string { return fmt.Sprint(aimSetting(aim), " line ", frame+1) }

// IsKnown reports whether one of the rates is known.
func (p Provocation) IsKnown() bool { return slices.ContainsFunc(p.Rates[:], Rate.IsKnown) }

// AddTo returns a failure file with the provocation, if that is known.
func (p Provocation) AddTo(file explore.File) explore.File {
	if !p.IsKnown() {
		return file
	}
	for scope, rate := range p.Rates {
		file = rate.addAs(file, aimedRateSettings[scope])
	}
	for i, a := range p.Aims {
		file = withSetting(file, aimSetting(i),
			fmt.Sprintf(aimFormat, a.Kind, a.Rank, a.Points[AtLines], a.Points[InFunctions]))
		for frame, l := range a.Stack {
			file = withSetting(file, anchorSetting(i, frame),
				fmt.Sprintf(anchorFormat+" %s", l.Nth+1, l.Of, l.stored()))
		}
	}
	return file
}

// ProvocationOf returns what AddTo has added to a file. If that is missing or damaged, no rate is known.
func ProvocationOf(file explore.File) (p Provocation) {
	for i := 0; file.Config[aimSetting(i)] != ""; i++ {
		var a Aim
		_, err := fmt.Sscanf(file.Config[aimSetting(i)], aimFormat,
			&a.Kind, &a.Rank, &a.Points[AtLines], &a.Points[InFunctions])
		for frame := 0; frame == 0 || file.Config[anchorSetting(i, frame)] != ""; frame++ {
			l, ok := parseAnchor(file.Config[anchorSetting(i, frame)])
			if err != nil || !ok {
				return Provocation{}
			}
			a.Stack = append(a.Stack, l)
		}
		p.Aims = append(p.Aims, a)
	}
	for scope, name := range aimedRateSettings {
		p.Rates[scope] = parseRate(file.Config[name])
	}
	return p
}

func parseAnchor(text string) (a Anchor, ok bool) {
	numbers, line, _ := strings.Cut(text, " ")
	_, err := fmt.Sscanf(numbers, anchorFormat, &a.Nth, &a.Of)
	a.Nth--
	a.Line, ok = parseLine(Racing, line)
	return a, ok && err == nil && a.Nth >= 0 && a.Nth < a.Of
}

// AnchorAt returns the anchor for a position, which is relative to the module in a folder.
func AnchorAt(module, file string, number int) Anchor {
	a := Anchor{Line: Line{Role: Racing, File: file, Number: number}.Read(module), Of: 1}
	if a.Text != "" {
		equal := a.equalIn(a.functionIn(module))
		a.Nth, a.Of = slices.IndexFunc(equal, func(l Line) bool { return l.Number == number }), len(equal)
	}
	return a
}

// Span returns the first and the last line that the anchor stands for now. It is not ok unless that is certain.
func (a Anchor) Span(module string, scope Scope) (first, last Line, ok bool) {
	if a.Text == "" {
		return a.Line, a.Line, true
	}
	function := a.functionIn(module)
	if scope == InFunctions && len(function) > 0 {
		return function[0], function[len(function)-1], true
	}
	if equal := a.equalIn(function); len(equal) == a.Of {
		return equal[a.Nth], equal[a.Nth], true
	}
	return first, last, false
}

// functionIn returns the lines of the anchor's function, which may have moved to another file of its package.
func (a Anchor) functionIn(module string) []Line {
	isOther := func(l Line) bool { return l.Function != a.Function }
	lines := slices.DeleteFunc(readLines(module, a.File), isOther)
	if len(lines) == 0 {
		lines = slices.DeleteFunc(readFolder(module, path.Dir(a.File)), isOther)
	}
	if len(lines) > 0 && lines[0].File != lines[len(lines)-1].File { // Files for other systems have it, too.
		return nil
	}
	return lines
}

func (a Anchor) equalIn(lines []Line) []Line {
	return slices.DeleteFunc(lines, func(l Line) bool { return l.Text != a.Text })
}
