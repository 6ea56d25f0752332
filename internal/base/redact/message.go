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

// hasRemarks reports whether the message is an error response. In its body, the value of a key such as "password" may
// be a remark about that field ("too short") instead of a secret.
func (m Message) hasRemarks() bool { return m.Status >= 400 }

// LearnMessage adds the credentials of a message to s, so that they are hidden wherever they occur.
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

// HideMessage returns a message without its credentials, its cookies, and the secrets that s has learned. Call
// LearnMessage first, for all messages that are shown together.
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
