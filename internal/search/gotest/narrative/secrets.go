package narrative

import (
	"github.com/windtunnel/windtunnel/internal/base/redact"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// LearnSecrets adds to r.Secrets the credentials in the output, the trace and the database statements that a run has
// recorded, so that a value that a report hides in one of them is hidden in all.
func LearnSecrets(r overlay.Result) {
	r.Secrets.Learn(string(r.Output))
	for _, e := range r.Trace {
		r.Secrets.Learn(e.Text)
	}
	for _, g := range r.Guests {
		for _, tx := range transactionsOf(g, nil) {
			for _, s := range tx.Statements {
				r.Secrets.Learn(s.Text)
				r.Secrets.Learn(s.Result)
			}
		}
	}
}

func (s *Statement) hide(secrets *redact.Secrets) {
	s.Text, s.Result = secrets.Hide(s.Text), secrets.Hide(s.Result)
}
