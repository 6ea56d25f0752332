package outcome

import (
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

func tagsOf(all []load.Tag) results.Tags {
	if len(all) == 0 {
		return nil
	}
	tags := results.Tags{}
	for _, tag := range all {
		tags[tag.Name] = tag.Value
	}
	return tags
}

// stepTagsOf returns the tags of the steps that have some.
func stepTagsOf(iteration *load.Iteration) map[string]results.Tags {
	if iteration == nil {
		return nil
	}
	tags := map[string]results.Tags{}
	for _, step := range iteration.Steps {
		if len(step.Tags) > 0 {
			tags[step.Name] = tagsOf(step.Tags)
		}
	}
	return tags
}
