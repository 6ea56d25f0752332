// Package registration has what gates, managers and workers agree on about registrations, besides their messages.
//
// A registration may arrive after its sender has crashed, and after the successor of the sender has registered. Neither
// the order of arrival nor the clocks of two machines show which process is the newer one. But a process that responds
// after its rival has registered is not the crashed predecessor of that rival.
//
// So a [Pinger] calls the sender before it may replace a rival. That does not decide between two processes that are
// both alive: there, the later registration wins.
package registration
