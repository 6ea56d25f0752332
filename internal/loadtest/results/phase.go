package results

// Phase is a phase of requests, as tables show it.
type Phase struct {
	Name         string
	OfConnecting bool // only a request that opens a connection has this phase
	Quantiles
}

// phaseNames are the phases in their order, and what people call them.
var phaseNames = []struct{ name, text string }{
	{"lookup", "name lookup"}, {"connect", "connecting"}, {"tls", "TLS"}, {"first_byte", "first byte"},
	{"transfer", "transfer"},
}

// PhaseText returns what people call a phase.
func PhaseText(name string) string {
	for _, p := range phaseNames {
		if p.name == name {
			return p.text
		}
	}
	return name
}

// PhasesInOrder returns the phases that requests had, in the order in which a request has them.
func (d *Document) PhasesInOrder() (all []Phase) {
	for _, p := range phaseNames {
		if times, has := d.Phases[p.name]; has {
			all = append(all, Phase{p.text, p.name != "first_byte" && p.name != "transfer", times})
		}
	}
	return all
}
