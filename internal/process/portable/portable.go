// Package portable says whether this program searches without the features that need Linux: nodes, installed servers,
// run servers and the firewall. That is so on macOS and Windows, and with the build tag windtunnel_portable.
//
// [On] selects the parts of the overlay and the way in which processes are isolated. What the portable search cannot do
// is a [NeedsLinux], for which the command prints how to repeat the call in a container.
//
//simvet:outside it describes the real system
package portable

import "errors"

// NeedsLinux is the error for something that only a search on Linux can do. Its text is the reason.
type NeedsLinux string

func (why NeedsLinux) Error() string { return "needs Linux: " + string(why) }

// Refused reports whether an error is or wraps a NeedsLinux.
func Refused(err error) bool {
	var why NeedsLinux
	return errors.As(err, &why)
}
