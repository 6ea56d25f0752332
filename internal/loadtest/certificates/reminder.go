package certificates

import (
	"crypto/x509"
	"time"
)

// reminder decides when to warn of a certificate that ends soon, or cannot be renewed: at once, and then once a day, or
// once an hour in its last day.
type reminder struct {
	last time.Time // when the last warning was given
	text string    // text of the last warning
}

// isDue reports whether to warn now, with this text, of a certificate that expires at end.
func (r *reminder) isDue(now, end time.Time, text string) bool {
	interval := time.Hour
	if end.Sub(now) > 24*time.Hour {
		interval = 24 * time.Hour
	}
	if text == r.text && now.Sub(r.last) < interval {
		return false
	}
	r.last, r.text = now, text
	return true
}

// maxReminded is the longest time before a certificate or a token expires at which a warning is given.
const maxReminded = 14 * 24 * time.Hour

// endsSoon reports whether a certificate has to be replaced now: it is in the last fifth of its life, and in its last
// two weeks. Short-lived certificates are usually replaced before that.
func endsSoon(c *x509.Certificate, now time.Time) bool {
	return c.NotAfter.Sub(now) < min(maxReminded, c.NotAfter.Sub(c.NotBefore)/5)
}

// tokenReminder warns twice: before a node's token ends, and when it has ended.
type tokenReminder struct {
	until time.Time // when the token expires; zero if the node has no token
	text  string    // text of the last warning
}

// warning returns what to warn of now, or "".
func (r *tokenReminder) warning(now time.Time) string {
	text := ""
	switch {
	case r.until.IsZero() || r.until.Sub(now) >= maxReminded:
	case now.Before(r.until):
		text = "the token of this node ends soon: started again after that, the node is refused"
	default:
		text = "the token of this node has ended: the node runs on, but is refused when it is started again"
	}
	if text == r.text {
		return ""
	}
	r.text = text
	return text
}
