package draws

import (
	secure "crypto/rand"
	"hash/maphash"
	v1 "math/rand"
	"math/rand/v2"
	"os"
	"testing"
	"time"
)

func init() {
	map[string]func(){
		"nothing":  func() {},
		"constant": func() { v1.NewSource(1).Int63() },
		"time":     func() { v1.NewSource(time.Now().UnixNano()) },
		"v1":       func() { v1.Int() },
		"v2":       func() { rand.Int() },
		"hash":     func() { maphash.MakeSeed() },
		"crypto":   func() { secure.Text() },
	}[os.Getenv("DRAWS")]()
}

func TestDraws(*testing.T) { rand.Int() }
