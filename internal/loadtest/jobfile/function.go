package jobfile

import (
	"fmt"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/core/load"
)

// functionKeys are the keys under http and checks that package load applies to the requests of a Go function.
var functionKeys = []string{
	"http.url", "http.headers", "http.basic", "http.bearer", "http.compressed", "http.timeout", "http.redirects",
	"http.redirect_hosts", "http.resolve", "http.proxy", "http.ca", "http.insecure", "http.certificate", "http.key",
	"http.version", "http.keep_alive", "http.connections", "checks.status", "checks.headers", "checks.time",
}

// warnOfFunction warns of each setting of a workflow with a function that does not apply to the function's requests.
// Released versions run such a workflow, so it is not refused.
func (r *reader) warnOfFunction(path string, w *workflow) {
	isCompressed := slices.ContainsFunc(w.Target.Headers, func(h load.Header) bool {
		return strings.EqualFold(h.Name, "Accept-Encoding")
	})
	for _, k := range slices.Concat(requestKeys, answerKeys) {
		// A workflow does not tell these values from missing keys, and net/http has other defaults.
		isOff := k.name == "http.redirects" && w.Target.Redirects == 0 || k.name == "http.compressed" && !isCompressed
		if r.has(path+"."+k.name) && (isOff || !slices.Contains(functionKeys, k.name)) {
			r.warnings = append(r.warnings, fmt.Sprintf(
				"workflow %s: %s does not apply to the function %s: leave it out, and do that in Go",
				w.Name, k.name, w.function))
		}
	}
}
