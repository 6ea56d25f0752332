package redact

import (
	"slices"
	"strings"
)

// Message is a request or a response of HTTP.
type Message struct {
	URL     string   // empty in a response
	Status  int      // 0 in a request
	Headers []string // "Name: value"
	Body    string
}

// hasRemarks reports whether the body is an error, which may say under "password" what is wrong with that field.
func (m Message) hasRemarks() bool { return m.Status >= 400 }

// LearnMessage adds the credentials of a message.
func (s *Secrets) LearnMessage(m Message) {
	s.learn(Find(m.URL))
	for _, line := range m.Headers {
		name, value, _ := strings.Cut(line, ": ")
		s.learn(FindInHeader(name, value))
		if login, ok := Login(value); ok {
			s.learn(FindInLogin(login))
		}
	}
	s.learn(disjoint(credentials(m.Body, m.hasRemarks())))
}

// HideMessage returns a message without its credentials, its cookies, and the values that s has. Call LearnMessage
// first, for all messages that are shown together.
func (s *Secrets) HideMessage(m Message) Message {
	if s == nil {
		return m
	}
	m.URL, m.Body = s.hide(m.URL, Find(m.URL)), s.hide(m.Body, credentials(m.Body, m.hasRemarks()))
	m.Headers = slices.Clone(m.Headers)
	for i, line := range m.Headers {
		if name, value, ok := strings.Cut(line, ": "); ok {
			found := slices.Concat(FindInHeader(name, value), cookies(name, value), s.occurrences(value))
			m.Headers[i] = name + ": " + replace(value, found)
		}
	}
	return m
}
