package policy

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/yamlfile"
)

// MinPassword is the minimum length of a password, in bytes. Passwords are random tokens, so a fast hash is enough to
// protect them. A slow hash would let strangers use up the gate's CPU time.
const MinPassword = 16

// Logins are the clients that may open the gate's pages.
type Logins struct {
	hashes map[string][sha256.Size]byte // of the passwords, by client
	policy *Policy
}

func (l *Logins) add(client string, value yamlfile.Node) error {
	text, _ := value.Text() // a value that is not text fails the prefix check below
	digits, isHash := strings.CutPrefix(text, "sha256:")
	hash, err := hex.DecodeString(digits)
	switch {
	case client == "" || strings.Contains(client, ":"):
		return value.Errorf("logins", "%q must be the name of a client, without a colon", client)
	case !isHash || err != nil || len(hash) != sha256.Size: // the message leaves out the value: it may be a password
		return value.Errorf("logins."+client,
			`must be sha256: and the 64 digits that this prints: printf %%s "$PASSWORD" | sha256sum`)
	}
	l.hashes[client] = [sha256.Size]byte(hash)
	return nil
}

// Accepts reports whether password is the client's password.
func (l *Logins) Accepts(client, password string) bool {
	want, known := l.hashes[client]
	got := sha256.Sum256([]byte(password))
	return subtle.ConstantTimeCompare(got[:], want[:]) == 1 && known && len(password) >= MinPassword
}

// IsOperator reports whether a client may see everything.
func (l *Logins) IsOperator(client string) bool { return l.policy.operators.has(client) }
