// Package load runs load tests that are written in Go. A workload is a Function: what one user does in one iteration,
// with any library. Windtunnel decides when users arrive, runs the function on all workers, and counts its iterations
// and steps as it does for the built-in engines: exactly, even if nodes fail, and with response times that are
// measured from the planned start.
//
//	func main() {
//		load.Main(map[string]load.Function{"checkout": checkout})
//	}
//
//	func checkout(ctx context.Context, user *load.User) error { ... }
//
// The program is a worker. It joins a cluster, and runs the workflows of jobs that have "function: checkout".
// docs/load/jobs.md is the manual.
//
// An iteration has failed if one of its requests or steps has, or if it returns an error, which is counted under its
// text. If it ends with a timeout, its outcome is unknown. A panic fails its iteration only.
//
//simvet:outside it runs functions of users on the machine's clock
package load
