package equivalence

import "slices"

// ResponsePlace stands for all responses in RandomPlaces.
const ResponsePlace = "(responses)"

// RandomPlaces returns the columns, as in "visits.port", that are not compared in full because the serial runs differ
// in them. IDs, tokens and times are compared, unless tokens cannot be renamed.
func (c *Check) RandomPlaces() (places []string) {
	for _, s := range c.orders {
		for id, row := range s.nodes {
			for _, cell := range row.children {
				switch {
				case id.phase == before, !row.unstable && !cell.isRandom(s.tokensRepeat):
				case id.table == "":
					places = append(places, ResponsePlace)
				default:
					places = append(places, id.table+"."+cell.name)
				}
			}
		}
	}
	slices.Sort(places)
	return slices.Compact(places)
}

func (n *node) isRandom(tokensRepeat bool) (found bool) {
	if n.pattern != nil {
		n.pattern.walk(func(p *pattern) { found = found || p.origin == random || tokensRepeat && p.origin == token })
	}
	return found || n.unstable ||
		slices.ContainsFunc(n.children, func(c *node) bool { return c.isRandom(tokensRepeat) })
}
