// Package eventtext writes and decodes the texts of trace events that tools read.
//
// These texts are a frozen format, not prose: many are part of trace hashes, and stored traces contain them. The writer
// and the decoder of each form are side by side, and no other code may depend on their wording.
//
// There are forms for links and messages, changes of nodes, faults, clocks and log lines. A decoder does not validate
// its text: the caller picks the decoder by the kind of the event.
package eventtext
