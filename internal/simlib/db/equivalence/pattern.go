package equivalence

import (
	"strings"
)

// origin says where a text in a Reference (a serial run that other runs are compared with) comes from, and so which
// texts of another run match it. A value that is "renamed" may differ in the other run, if it is replaced consistently.
type origin int

const (
	computed  origin = iota // Only the same text matches, or a corresponding time.
	clock                   // a time that is known to move with the clock
	elapsed                 // a number of seconds that grows if the requests take longer
	remaining               // a number of seconds that shrinks if the requests take longer
	sequence                // an ID, which is renamed within its sequence
	derived                 // an ID plus a constant, which is renamed among the other derived numbers
	token                   // a random and unique value, which is renamed
	random                  // a random value that may repeat by chance; any text matches
	words                   // parts from splitWords
	numbers                 // parts from splitDigits
	framed                  // one part between a constant prefix and suffix
)

// A pattern is a text of a reference, with what is known about its fresh parts: generated IDs, tokens and times.
type pattern struct {
	text           string
	origin         origin
	sequence       string
	parts          []*pattern
	prefix, suffix string
	hasNumber      bool // The token has a number that is not random, as in INV-0001-8f3a9c2e.
	// reserved has the numbers to which an ID must not be renamed, because other rows keep them; see markPredicted.
	reserved []int64
}

// divide splits the pattern into parts with the given texts. Each part begins with the origin computed.
func (p *pattern) divide(o origin, texts []string) {
	p.origin, p.parts = o, nil
	for _, text := range texts {
		p.parts = append(p.parts, &pattern{text: text})
	}
}

// split cuts a text as the pattern is cut. ok is false if that gives a different number of parts.
func (p *pattern) split(text string) (parts []string, ok bool) {
	switch p.origin {
	case words:
		parts = splitWords(text)
	case numbers:
		parts = splitDigits(text)
	default:
		rest, hasPrefix := strings.CutPrefix(text, p.prefix)
		middle, hasSuffix := strings.CutSuffix(rest, p.suffix)
		return []string{middle}, hasPrefix && hasSuffix
	}
	return parts, len(parts) == len(p.parts)
}

// walk calls visit for the parts that are not divided further.
func (p *pattern) walk(visit func(*pattern)) {
	if p.parts == nil {
		visit(p)
	}
	for _, part := range p.parts {
		part.walk(visit)
	}
}

// renamed reports whether the text may differ in another run, if it is replaced consistently.
func (p *pattern) renamed() bool {
	return p.origin == sequence || p.origin == derived || p.origin == token
}

// similarity scores how closely text resembles the pattern, by their equal words. An undivided fresh value scores 0.
func (p *pattern) similarity(text string) (score int) {
	own, others := []string{p.text}, []string{text}
	switch {
	case p.parts == nil && p.origin != computed:
		return 0
	case p.text == text:
		return 1 + len(splitWords(text))
	case !strings.ContainsAny(text, ` ,:="`): // one word
	default:
		own, others = splitWords(p.text), splitWords(text)
	}
	for i := range min(len(own), len(others)) {
		if own[i] == others[i] {
			score++
		}
	}
	return score
}
