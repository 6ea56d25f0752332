// Package remote is shared by the commands that connect to nodes: address flags, certificates, the client of a
// gate, and network errors as sentences for the user.
//
// A Process is a console with the certificate that its connections use. Both the load test commands and the nodes
// build on it.
//
//simvet:outside it serves a command on a real machine
package remote
