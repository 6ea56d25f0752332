// Package provoke plans aimed runs: new runs with delays at the code at which a known failure has needed them.
//
// A replay names its delays by the numbers of goroutines and points, so an edit can make it miss a bug that is still
// there. An aimed run names lines of source instead, and draws everything else anew. Such runs are independent of each
// other, and usually fail far more often than the runs of a search, so few of them show whether a fix works.
//
// A [Challenge] then makes the delays longer than any sleep of the test, because a wrong fix may merely hide the race
// behind a sleep.
//
//simvet:outside it reads source files
package provoke
