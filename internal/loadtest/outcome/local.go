package outcome

import "regexp"

// LocalDatacenter is the only one of a job that runs on this machine and names none. Reports do not mention it.
const LocalDatacenter = "local"

var (
	inLocal = regexp.MustCompile(` (?:in|of) datacenter local($|[:;,] |\s)| in local( (?:was )?lost at )`)
	local   = regexp.MustCompile(`\bdatacenter local($|[:;,] |\s)`)
)

// WithoutLocal rewrites a message of a gate for a user who runs a job on one machine, and has not heard of datacenters.
func WithoutLocal(message string) string {
	return local.ReplaceAllString(inLocal.ReplaceAllString(message, "$1$2"), "this machine$1")
}
