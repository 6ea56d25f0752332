package journey

import (
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/core/load"
)

// Concurrent requests are varied so that they are not all identical. A value that a request takes from an earlier
// response cannot be varied like a constant. But if the value is an element of a list, such as an option of a poll, the
// journey may have taken another element from the response, which can replace it.

// otherIDs returns the variants in which the step at index at uses another element of the list that its ID comes from.
// chooses reports whether the step sends an ID that the client selects, and no step with the same route sends another
// ID.
func (j Journey) otherIDs(at int) (variants []Variant, chooses bool) {
	step := j.Steps[at]
	used := step.Request.IterationPlaceholders()
	for _, name := range used {
		source := j.provider(at, name)
		if source < 0 || slices.ContainsFunc(j.Steps, func(other Step) bool {
			return other.route() == step.route() && !slices.Contains(other.Request.IterationPlaceholders(), name)
		}) {
			continue
		}
		provider := j.Steps[source]
		own := provider.Request.Provide[slices.IndexFunc(provider.Request.Provide, func(p load.Provide) bool {
			return name == p.Name || name == provider.Name+"."+p.Name
		})]
		isInPath := strings.Contains(step.withoutQuery(), "${"+name)
		isListed := locationOf(own) != own.Pointer+own.Path
		isInBody := strings.Contains(step.Path()+string(step.Request.Body), "${"+name) && !isInPath
		if locationOf(own) == "" || !isInBody && !(isInPath && isListed) {
			continue // The value is a credential, or names the resource that the requests must share.
		}
		chooses = true
		for _, other := range j.siblings(at, provider, own) {
			if !slices.Contains(used, other) {
				variants = append(variants, Variant{Replace: [2]string{name, other}})
			}
		}
	}
	return variants, chooses
}

// siblings returns the names of the values that are alternatives to own, which the step provider takes from its
// response. They come from the same route and the same JSON location, in the steps with an index below before.
func (j Journey) siblings(before int, provider Step, own load.Provide) (names []string) {
	for _, step := range j.Steps[:before] {
		for _, p := range step.Request.Provide {
			if step.route() == provider.route() && p.Name != own.Name && locationOf(p) == locationOf(own) {
				names = append(names, p.Name)
			}
		}
	}
	return names
}

// locationOf returns where a value is in a JSON response, without the indexes of arrays. It is empty for other sources.
func locationOf(p load.Provide) string { return Shape(p.Pointer + p.Path) }
