package transport

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
)

// A rejection is the text with which a node refuses a connection. Released versions send these texts.
func TestRejectionsDecodeToSentinels(t *testing.T) {
	for payload, want := range map[string]struct{ permanent, needsCertificate bool }{
		"too many connections":                        {false, false},
		"connections to this node need a certificate": {true, true},
		"the certificate is revoked":                  {true, false},
	} {
		err := &refusedError{parseRejection([]byte(payload)), true} // true: the peer has refused, not this node
		require.EqualError(t, err, `the peer refuses the connection: "`+payload+`"`)
		require.Equal(t, want.permanent, errors.Is(err, core.ErrRefused), payload)
		require.Equal(t, want.needsCertificate, errors.Is(err, ErrNeedsCertificate), payload)
	}
}
