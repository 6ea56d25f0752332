package certificates

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core"
)

// Token lets nodes of one role join a cluster until it expires. Its text is a secret.
type Token struct {
	claims claims
	signed []byte // the claims as the authority has encoded them
	secret []byte // the authority's MAC of signed
}

// claims are the readable part of a token.
type claims struct {
	Role      string    `json:"role"`
	Name      string    `json:"name,omitempty"` // name in the certificate; empty: the node's name
	Until     time.Time `json:"until"`
	Authority []byte    `json:"authority"` // SHA-256 of the authority's certificate; identifies the cluster
}

// tokenPrefix marks a text as a token, for people and for tools that look for secrets.
const tokenPrefix = "windtunnel-token-"

// MaxTokenLife is the longest time for which a token can be valid.
const MaxTokenLife = 5 * 365 * 24 * time.Hour

// NewToken returns the text of a token. name is the name in the certificate of each node that joins with the token; if
// it is empty, the certificate has the node's own name. A client's token needs a name, because a job belongs to the
// client name that has submitted it.
func (a *Authority) NewToken(role, name string, valid time.Duration) (string, error) {
	if err := CheckToken(role, name, valid); err != nil {
		return "", err
	}
	fingerprint := sha256.Sum256(a.certificate.Raw)
	signed, err := json.Marshal(claims{
		Role: role, Name: name, Until: a.now().Add(valid).UTC().Truncate(time.Second), Authority: fingerprint[:],
	})
	if err != nil {
		return "", err
	}
	encoding := base64.RawURLEncoding
	return tokenPrefix + encoding.EncodeToString(signed) + "." + encoding.EncodeToString(mac(a.tokenKey, signed)), nil
}

// CheckToken returns an error if the role, name or validity period is not allowed in a token.
func CheckToken(role, name string, valid time.Duration) error {
	switch {
	case role == Gate:
		return errors.New("a gate needs no token, but the directory of the authority: copy it there")
	case !slices.Contains(Roles(), role):
		return fmt.Errorf("role %q: must be manager, worker or client", role)
	case role == Client && name == "":
		return errors.New("a client needs a name: jobs belong to the name that has submitted them")
	case valid < time.Minute || valid > MaxTokenLife:
		return fmt.Errorf("valid for %v: must be 1m to %v", valid, MaxTokenLife)
	case name != "":
		return checkName(name)
	}
	return nil
}

// TokenText returns the text of a token that a command line or the environment gives: the text itself, or @FILE. Other
// users of the machine can see command lines, but neither private files nor the environment.
func TokenText(value string) (string, error) {
	path, isFile := strings.CutPrefix(value, "@")
	if !isFile {
		return value, nil
	}
	text, err := os.ReadFile(path)
	if err == nil && len(text) == 0 {
		err = errors.New(path + " is empty")
	}
	return string(text), err
}

// ParseToken reads the text of a token. The error does not quote it.
func ParseToken(text string) (*Token, error) {
	malformed := errors.New("this is no token: `windtunnel token` prints one, which begins with " + tokenPrefix)
	body, isToken := strings.CutPrefix(strings.TrimSpace(text), tokenPrefix)
	first, second, whole := strings.Cut(body, ".")
	if !isToken || !whole {
		return nil, malformed
	}
	t := &Token{}
	var err1, err2 error
	t.signed, err1 = base64.RawURLEncoding.DecodeString(first)
	t.secret, err2 = base64.RawURLEncoding.DecodeString(second)
	if err := errors.Join(err1, err2); err != nil || json.Unmarshal(t.signed, &t.claims) != nil ||
		len(t.secret) != sha256.Size || len(t.claims.Authority) != sha256.Size {
		return nil, malformed
	}
	return t, nil
}

// CheckRole returns an error if the token is not for nodes of a role.
func (t *Token) CheckRole(role string) error {
	if t.claims.Role != role {
		return fmt.Errorf("the token is for a %s, and this is a %s: make one with `windtunnel token %[2]s`",
			t.claims.Role, role)
	}
	return nil
}

// peer returns the identity that the token gives to a node. A name in the token replaces the node's own name.
func (c claims) peer(name string) core.Peer {
	if c.Name != "" {
		name = c.Name
	}
	return core.Peer{Name: name, Role: c.Role}
}
