package jobfile

import (
	"fmt"
	"slices"
)

// notOfFunctions are the keys under http that package load does not apply to the requests of a Go function.
var notOfFunctions = []string{"http.method", "http.body", "http.json", "http.form", "http.multipart", "http.body_file"}

// warnOfFunction warns of each setting of a workflow with a function that does not apply to the function's requests.
// Released versions run such a workflow, so it is not refused.
func (r *reader) warnOfFunction(path string, w *workflow) {
	for _, k := range requestKeys {
		// The workflow stores 0 both for this setting and for a missing key, and a function follows redirects by
		// default.
		isOff := k.name == "http.redirects" && w.Target.Redirects == 0
		if r.has(path+"."+k.name) && (isOff || slices.Contains(notOfFunctions, k.name)) {
			r.warnings = append(r.warnings, fmt.Sprintf(
				"workflow %s: %s does not apply to the function %s: leave it out, and do that in Go",
				w.Name, k.name, w.function))
		}
	}
}
