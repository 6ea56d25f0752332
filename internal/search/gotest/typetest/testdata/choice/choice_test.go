package choice

import (
	"os"
	"testing"
	"time"
)

type started struct{}
type stopped struct{}

func emit(r Reporter) {
	r.Emit(started{})
	r.Emit(stopped{})
	r.Emit(stopped{})
}

func render(r interface{ Render() }) { go r.Render() }

func TestReporter(t *testing.T) {
	plain := open(Options{OmitTotals: true}, 0)
	file, _ := os.Create("dump")
	plain.Dump(file)
	plain.Total()
	named := open(Options{OmitTotals: true, Prefix: "a", Suffix: "b"}, 0)
	named.Total()
	ticking := open(Options{OmitTotals: true}, time.Millisecond)
	ticking.Total()
	whole := open(Options{}, 0)
	whole.Total()
}
