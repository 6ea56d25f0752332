package jobfile

// hintsForKeys maps keys of other load-test tools, and windtunnel's keys in a wrong place, to a hint on what to write
// instead. The map's keys are in lower case, without separators.
var hintsForKeys = map[string]string{
	"vus": "write users", "concurrency": "write users", "scenarios": "write workflows, a list",
	"executor":        "leave it out: write users and duration, users and iterations, rate and duration, or stages",
	"preallocatedvus": neededUsers, "maxvus": neededUsers,
	"timeunit":    "write it in the rate, like 5/m",
	"maxduration": "write duration",
	"starttime":   "write after: [WORKFLOW], or begin with a stage without load, like stages: [0/s:30s, 100/s:1m]",
	"sleep":       "write pause", "think": "write pause", "thinktime": "write pause",
	"check": "write checks", "extract": "write provide", "capture": "write provide",
	"setup":    "write a workflow with users: 1 and iterations: 1, and name it in after of the others",
	"teardown": "write a workflow with users: 1 and iterations: 1, and name the others in its after",
	"baseurl":  "write target, at the top",
	"query":    "write it in the url, like /search?q=red",
	"http":     "write it in each workflow; an anchor under a key that starts with x- saves repeating it",
}

// neededUsers is the hint for k6's keys that size the pool of virtual users for a rate.
const neededUsers = "leave it out: a rate has as many requests in flight as it needs"

// k6MetricHints maps the metrics of k6 to a hint on what to write instead.
var k6MetricHints = map[string]string{
	"http_req_duration": "p95 < 400ms", "http_req_failed": "error_rate < 1%", "http_reqs": "rate > 95%",
	"checks": "success_rate > 99%", "iteration_duration": "iteration_p95 < 5s",
}
