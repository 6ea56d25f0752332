//go:build go1.28

package programs

import "sync"

func init() {
	callNewerOperations = func() {
		var c sync.Counter[int64]
		c.Add(1)
		c.Value()
	}
}
