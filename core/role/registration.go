package role

import "time"

// RegistrationTimeout returns how long a node waits for the response to a registration after a number of failed calls:
// a heartbeat interval at first, and one more after each failure, up to maxTimeout. With the same timeout each time, a
// node would never register at a peer that always takes a little longer, for lack of CPU time.
func RegistrationTimeout(heartbeat, maxTimeout time.Duration, failed int) time.Duration {
	for timeout := heartbeat; ; timeout += heartbeat {
		if failed <= 0 || timeout >= maxTimeout {
			return max(heartbeat, min(timeout, maxTimeout))
		}
		failed--
	}
}
