// Package urlroute finds the part of a query that selects a handler, for applications that serve all pages from one
// path, as in /index.php?controller=task&action=close.
//
// The recorder names steps after these selectors, and the plan of windtunnel races counts them as part of a route.
// They are recognized by the usual names of their parameters, so an application with other names has none.
package urlroute

import (
	"regexp"
	"strings"
)

var selector = regexp.MustCompile(
	`(?i)^_?(?:a|c|m|r|do|op|act|cmd|page|task|view|mode|route|action|method|module|controller)=([a-z][a-z_./-]*)$`)

// Selectors returns the values of the parameters that usually name a handler, in the order of the URL.
func Selectors(url string) (words []string) {
	_, query, _ := strings.Cut(url, "?")
	for parameter := range strings.SplitSeq(strings.ReplaceAll(query, "%2F", "/"), "&") {
		if match := selector.FindStringSubmatch(parameter); match != nil {
			words = append(words, match[1])
		}
	}
	return words
}
