package ops

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestGoroutinesWithProfilerLabelsBelongToTheirBubble(t *testing.T) {
	for release, header := range map[string]string{
		"1.26": `goroutine 7 [sync.Mutex.Lock, synctest bubble 12 labels:{"job": "a"}]:`,
		"1.27": `goroutine 7 [sync.Mutex.Lock, synctest bubble 12] {job: a}:`,
	} {
		require.Subset(t, bubbleGoroutine.FindStringSubmatch(header), []string{"sync.Mutex.Lock", "12"}, release)
	}
}
