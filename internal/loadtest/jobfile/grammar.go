package jobfile

import "slices"

// Keys returns the names of all keys of a job, a workflow and a step, such as "windows.size". The random job generator
// of the scenarios must cover every key.
func Keys() (names []string) {
	for _, k := range jobKeys {
		names = append(names, k.name)
	}
	for _, k := range slices.Concat(workflowKeys, stepKeys) {
		names = append(names, k.name)
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// Figures returns a name for each metric that a threshold can limit. The list has only one example of a percentile, and
// only one example of an iteration time.
func Figures() []string {
	names := []string{"p95", iterationPrefix + "p95"}
	for _, f := range figures {
		names = append(names, f.names[0])
	}
	return names
}
