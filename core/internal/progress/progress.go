// Package progress counts the iterations that each user of a shard has started, so that a successor on another worker
// runs exactly the remaining ones. Messages carry the counts as load.Plan.Done.
//
// A worker sends them in the last entry of an attempt that it hands over. The gate stores them, and passes them to the
// successor if they agree with its accounting. Nobody has the counts of a worker that has crashed, so its users do not
// continue. Cookies and provided values are not handed over: a user takes its once-only steps again.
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

// Decode returns the counts of some users who each have at most limit iterations. With an empty text, all counts are 0.
// ok is false if the text has other counts than such ones.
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
