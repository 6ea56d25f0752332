// Package hosts tests what the manual promises about failures, with the real binary on the TCP stack of Linux.
//
// Each host is a network namespace whose only link is a TUN device. The test forwards the packets between these
// devices, so it can drop, delay or throttle them silently, and none can leave the machine. A seccomp filter gives a
// host a wrong clock or a hanging disk. Nodes have certificates and their default timeouts. Package deployed tests the
// same binary on virtual time, but with a model of the network.
//
// The test runs every night. It needs etcd, user namespaces, ptrace and access to /dev/net/tun:
//
//	make full PKG=./internal/dev/e2e/hosts
package hosts
