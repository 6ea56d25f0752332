package check

import "strings"

// withoutTrace removes the parts "Error Trace" and "Test" from a message of testify, because the failure's key already
// has the line of the assertion, and the name of the test is known. It keeps what was expected and observed. Any other
// message is returned unchanged.
func withoutTrace(message string) string {
	if !strings.Contains(message, "\tError Trace:\t") {
		return message
	}
	var kept []string
	wanted := false
	for line := range strings.SplitSeq(strings.Trim(message, "\n"), "\n") {
		// "\tLabel:   \ttext" begins a part, "\t         \ttext" continues it.
		label, text, ok := strings.Cut(strings.TrimPrefix(line, "\t"), "\t")
		if !ok {
			continue
		}
		label = strings.TrimSpace(label)
		if label != "" {
			wanted = label == "Error:" || label == "Messages:"
		}
		if wanted {
			kept = append(kept, strings.TrimRight(text, " \t"))
		}
	}
	return strings.Join(kept, "\n")
}
