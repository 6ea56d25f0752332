package handover

import "strings"

// prefix begins protocol.CloseStream.Reason if a worker has handed its attempt over: it has stopped the attempt early,
// for example at its shutdown, so that a successor can continue the load.
const prefix = "its worker stopped it: "

// Reason returns the reason for closing an attempt that its worker has handed over.
func Reason(detail string) string { return prefix + detail }

// IsHandoverReason reports whether reason is a result of Reason.
func IsHandoverReason(reason string) bool { return strings.HasPrefix(reason, prefix) }
