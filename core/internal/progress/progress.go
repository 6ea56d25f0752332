// Package progress counts the iterations that each user of a worker's load has started, so that a successor on another
// worker runs exactly the remaining iterations. Messages carry the counts as load.Plan.Done.
//
// A worker that hands its load over sends the counts in its last report. The gate stores them, and passes them to the
// successor if they agree with its accounting. Nobody has the counts of a worker that has crashed, so its users do not
// continue. Cookies and provided values are not handed over: a user repeats its once-only steps.
package progress

import "encoding/binary"

// Users has the number of iterations of each user.
type Users []uint32

// Encode returns the counts as a sequence of varints.
func (u Users) Encode() string {
	var text []byte
	for _, n := range u {
		text = binary.AppendUvarint(text, uint64(n))
	}
	return string(text)
}

// Decode decodes the counts of the given number of users, who each have at most limit iterations. With an empty text,
// all counts are 0. ok is false if the text has another number of counts, or a count above limit.
func Decode(text string, users uint64, limit uint32) (u Users, ok bool) {
	u = make(Users, users)
	if text == "" {
		return u, true
	}
	rest := []byte(text)
	for i := range u {
		n, size := binary.Uvarint(rest)
		if size <= 0 || n > uint64(limit) {
			return u, false
		}
		u[i], rest = uint32(n), rest[size:]
	}
	return u, len(rest) == 0
}

// Sum returns the iterations of all users.
func (u Users) Sum() (sum uint64) {
	for _, n := range u {
		sum += uint64(n)
	}
	return sum
}
