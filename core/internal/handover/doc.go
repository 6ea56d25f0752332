// Package handover encodes in protocol.CloseStream.Reason that a worker has handed its attempt over.
//
// The request has no field for that: Stopped is also set for attempts that never ran. So the start of the reason is a
// frozen part of the wire protocol.
//
// The manager writes it with Reason, and the gate decodes it with IsReason. The rest of the reason is for people, and
// its wording is not promised.
package handover
