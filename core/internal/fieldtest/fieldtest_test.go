package fieldtest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestNoFieldIsZero(t *testing.T) {
	type inner struct{ On bool }
	type outer struct {
		Number uint8
		text   string
		list   []*inner
		pair   [2]int
		pause  time.Duration
	}
	require.Equal(t, &outer{3, "text 3", []*inner{{true}}, [2]int{10, 11}, time.Hour}, Full[outer](time.Hour))
}
