// Package handover encodes in protocol.CloseStream.Reason that a worker has handed its attempt over.
//
// The request has no field for that: Stopped is also set for attempts that never ran. So the start of the reason is a
// frozen part of the wire protocol.
package handover

import "strings"

const prefix = "its worker stopped it: "

// Reason returns the reason for closing an attempt that its worker has handed over.
func Reason(detail string) string { return prefix + detail }

// IsReason reports whether reason is a result of Reason.
func IsReason(reason string) bool { return strings.HasPrefix(reason, prefix) }
