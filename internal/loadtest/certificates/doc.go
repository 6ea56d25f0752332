// Package certificates decides who is part of a cluster.
//
// Every node has a certificate whose subject says who it is: the common name is a name, the organizational unit a role
// (gate, manager, worker or client). A Member has the certificate of one node, renews it while the node runs, and
// identifies the peers of its connections: a pure function of their certificates, the time, and which role connects to
// which.
//
// Certificates come from files, or from an Authority, a small certificate authority that a gate has in a directory. A
// node without a certificate joins with a Token: it makes a key, which it never sends, and proves that it has the
// token, which it does not send either. Managers pass the requests of their workers on to the gate. So a worker needs
// no connection to the gate, and its manager learns no secret.
//
//	role     connects to
//	client   gate
//	manager  gate
//	gate     gate
//	worker   manager
//
// A file can list peers whose certificates are revoked. Nodes do not exchange the list: each node that accepts
// connections needs the file. Certificates of an Authority are short-lived, too.
//
//simvet:outside it proves who real nodes are; simulated ones are trusted
package certificates
