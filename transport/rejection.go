package transport

import (
	"bytes"
	"errors"
	"strconv"
)

// A node refuses a connection with a reject frame, whose payload is the reason as text. Peers act on these two reasons,
// so their wording is a frozen part of the protocol.
const (
	// NeedsCertificate is the reason that a node without a certificate gets if it connects to a node with TLS.
	NeedsCertificate   = "connections to this node need a certificate"
	tooManyConnections = "too many connections"
)

// ErrNeedsCertificate matches the error of a Send that was refused for the reason NeedsCertificate.
var ErrNeedsCertificate = errors.New(NeedsCertificate)

// errCrowded matches a rejection for the reason tooManyConnections.
var errCrowded = errors.New(tooManyConnections)

// rejectionError is a decoded reject frame.
type rejectionError struct {
	text  string
	known error // the sentinel for the reason; nil if it has none
}

// parseRejection decodes the payload of a reject frame. TLS.Identify may have added context to a known reason.
func parseRejection(payload []byte) *rejectionError {
	e := &rejectionError{text: string(payload)}
	switch {
	case bytes.Contains(payload, []byte(tooManyConnections)):
		e.known = errCrowded
	case bytes.Contains(payload, []byte(NeedsCertificate)):
		e.known = ErrNeedsCertificate
	}
	return e
}

func (e *rejectionError) Error() string {
	return "the peer refuses the connection: " + strconv.QuoteToGraphic(e.text)
}

func (e *rejectionError) Unwrap() error { return e.known }
