package races

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/search/gotest/run"
	"github.com/windtunnel/windtunnel/internal/search/races/journey"
	"github.com/windtunnel/windtunnel/internal/search/races/workspace"
)

// maxMissingHosts bounds each list of missingHosts, because names of hosts may be random.
const maxMissingHosts = 16

// missingHosts collects the external hosts that the service has tried to reach, and that have no stand-in (a fake from
// --node). A service that ignores the error passes, although its calls were not compared.
type missingHosts struct {
	dials    []dial   // connection attempts to names for which a stand-in could be added
	refusals []string // the notes about hosts outside the simulation
	env      []string // the values of --env, which may name the hosts
}

type dial struct{ address, port uint64 }

func (m *missingHosts) addDial(d dial) {
	if len(m.dials) < maxMissingHosts && !slices.Contains(m.dials, d) {
		m.dials = append(m.dials, d)
	}
}

func (m *missingHosts) addRefusals(notes []string) {
	outside, _ := run.SplitNotes(notes)
	all := appendNew(m.refusals, outside)
	m.refusals = all[:min(len(all), maxMissingHosts)]
}

// gaps returns a "not checked" line for each missing host.
func (m *missingHosts) gaps(settings journey.Settings) (gaps []journey.Gap) {
	const remedy = "add a stand-in with --node HOST, under a name such as pay.test"
	var texts []string
	for _, d := range m.dials {
		if findHost(d.address, settings.Hosts()) != "" { // The stand-in had not started yet.
			continue
		}
		if texts == nil {
			texts = slices.Concat(settings.Args, m.env, readSources(settings))
		}
		what := fmt.Sprintf("calls to port %d of a host without a stand-in", d.port)
		if host := findHost(d.address, texts); host != "" {
			what = fmt.Sprintf("calls to %s:%d, which has no stand-in", host, d.port)
		}
		gaps = append(gaps, journey.Gap{What: what, Remedy: remedy})
	}
	for _, note := range m.refusals {
		gap := journey.Gap{What: "calls that leave the simulation: " + note, Remedy: remedy}
		if strings.HasPrefix(note, "program ") {
			gap.Remedy = "that program runs on your machine: configure the service not to start it"
		}
		gaps = append(gaps, gap)
	}
	slices.SortFunc(gaps, func(a, b journey.Gap) int { return strings.Compare(a.What, b.What) })
	return gaps
}

// findHost returns the word in texts that resolves to an address, or "". A node resolves a name by hashing it, so the
// network sees only the address, and the name has to be guessed.
func findHost(address uint64, texts []string) string {
	separates := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune(".-_", r)
	}
	for _, text := range texts {
		for word := range strings.FieldsFuncSeq(text, separates) {
			if shm.IsNodeName(word) && shm.AddressOf(word) == address {
				return word
			}
		}
	}
	return ""
}

// readSources returns the contents of the Go files of the service's main package, and of the files that the service
// gets from the working folder. It leaves out what it cannot read.
func readSources(settings journey.Settings) (texts []string) {
	paths, _ := filepath.Glob(filepath.Join(settings.Program, "*.go"))
	for _, path := range paths {
		text, _ := os.ReadFile(path)
		texts = append(texts, string(text))
	}
	files, _ := workspace.ReadFiles(".", settings.Files)
	for _, file := range files {
		texts = append(texts, string(file.Data))
	}
	return texts
}
