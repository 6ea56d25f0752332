// Package handover encodes in protocol.CloseStream.Reason that a worker has handed its attempt over: it has stopped the
// attempt in an orderly way, so that another worker can continue the load.
//
// CloseStream has no field for that: its field Stopped is also set for attempts that never ran. So the prefix of Reason
// is a frozen part of the wire protocol.
//
// The manager writes the prefix with the function Reason, and the gate detects it with IsHandoverReason. The rest of
// the text is for people, and its wording may change.
package handover
