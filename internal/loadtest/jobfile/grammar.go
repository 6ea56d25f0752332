package jobfile

import "slices"

// Keys returns the names of all keys of a job, a workflow and a step, such as "windows.size". The generator of the
// scenarios must draw each.
func Keys() (names []string) {
	for _, k := range jobKeys {
		names = append(names, k.name)
	}
	for _, k := range slices.Concat(workflowKeys, stepKeys) {
		names = append(names, k.name)
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// Figures returns a name for each figure that a threshold can have. One percentile stands for all, and one time of
// iterations for the others.
func Figures() []string {
	names := []string{"p95", iterationPrefix + "p95"}
	for _, f := range figures {
		names = append(names, f.names[0])
	}
	return names
}
