//go:build cgo

package outside

import "testing"

func TestC(t *testing.T) { callC() }
