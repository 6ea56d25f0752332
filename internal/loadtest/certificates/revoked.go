package certificates

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/livefile"
)

// Revoked is an operator's list of peers that are refused although their certificates are valid. It is a file with a
// line for each, such as `client ann`, which is read again when it changes.
type Revoked struct {
	file *livefile.File[map[core.Peer]bool]
}

// revokedListName names the list in the log.
const revokedListName = "the list of revoked certificates"

// ReadRevoked reads a list.
func ReadRevoked(path string) (*Revoked, error) {
	file, err := livefile.Read(path, func(text []byte) (map[core.Peer]bool, error) {
		peers, err := parseRevoked(text)
		if err != nil {
			err = fmt.Errorf("%s: %w", path, err)
		}
		return peers, err
	})
	if err != nil {
		return nil, err
	}
	return &Revoked{file}, nil
}

// parseRevoked reads lines of a role and a name. Text after # is a comment.
func parseRevoked(text []byte) (map[core.Peer]bool, error) {
	peers, number := map[core.Peer]bool{}, 0
	for line := range strings.Lines(strings.TrimPrefix(string(text), "\ufeff")) {
		number++
		line, _, _ = strings.Cut(line, "#")
		words := strings.Fields(line)
		if len(words) == 0 {
			continue
		}
		err := errors.New("want a role and a name, such as: client ann")
		if len(words) == 2 {
			err = checkName(words[1])
			if !slices.Contains(Roles(), words[0]) {
				err = fmt.Errorf("role %q: must be %s", words[0], strings.Join(Roles(), ", "))
			}
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", number, err)
		}
		peers[core.Peer{Role: words[0], Name: words[1]}] = true
	}
	return peers, nil
}

// Has reports whether a peer is on the list. A nil list is empty.
func (r *Revoked) Has(peer core.Peer) bool { return r != nil && r.file.Value()[peer] }

// check returns an error if a peer is on the list.
func (r *Revoked) check(peer core.Peer) error {
	if r.Has(peer) {
		return fmt.Errorf("the certificate of %s is revoked", peer)
	}
	return nil
}
