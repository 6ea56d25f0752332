// Package specs is a suite of Ginkgo with a race, a crash, and specs that depend on each other.
package specs

import (
	"sync"
	"sync/atomic"
	"testing"

	. "github.com/onsi/ginkgo/v2"
)

func TestShop(t *testing.T) { RunSpecs(t, "Shop") }

var _ = Describe("Cart", func() {
	It("counts (a/b)", func() {
		var n atomic.Int64
		var wg sync.WaitGroup
		for range 2 {
			wg.Go(func() { n.Store(n.Load() + 1) })
		}
		wg.Wait()
		if n.Load() != 2 {
			Fail("an update is lost")
		}
	})
	It("crashes", func() {
		go panic("always")
		select {}
	})
	It("is empty", func() {})
	It("skips", func() { Skip("no database") })
	PIt("is pending", func() {})
})

var _ = Describe("Stock", Ordered, func() {
	filled := false
	It("is filled", func() { filled = true })
	It("sells", func() {
		if !filled {
			Fail("it is empty")
		}
	})
	It("closes", func() {})
})
