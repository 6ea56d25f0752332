// Package registration has the rules for registrations that gates, managers and workers share, besides their messages.
//
// A registration may arrive after its sender has crashed, and after the successor of the sender has registered. Neither
// the order of arrival nor the clocks of two machines show which process is newer. But a process that still responds
// after another process of its name has registered cannot be the crashed predecessor of that process.
//
// So a [Pinger] calls the sender of a registration before the sender may replace another process. That does not decide
// between two processes that are both alive: there, the later registration wins.
package registration
