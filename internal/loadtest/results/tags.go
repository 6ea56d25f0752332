package results

import (
	"maps"
	"slices"
	"strings"
)

// Tags are names with values that a job file gives a workflow or a step, to group results by.
type Tags map[string]string

// String returns the tags in the order of their names: "page=cart team=shop".
func (t Tags) String() string {
	parts := make([]string, 0, len(t))
	for _, name := range slices.Sorted(maps.Keys(t)) {
		parts = append(parts, name+"="+t[name])
	}
	return strings.Join(parts, " ")
}

// TagsOf returns the tags of a workflow. If step is not empty, it returns the tags of that step, which include the
// workflow's tags.
func TagsOf(plan []Plan, workflow, step string) Tags {
	for _, p := range plan {
		if p.Workflow != workflow {
			continue
		}
		if len(p.StepTags[step]) == 0 {
			return p.Tags
		}
		all := Tags{}
		maps.Copy(all, p.Tags)
		maps.Copy(all, p.StepTags[step])
		return all
	}
	return nil
}
