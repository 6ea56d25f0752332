package draws

import (
	secure "crypto/rand"
	"hash/maphash"
	former "math/rand"
	"math/rand/v2"
	"os"
	"testing"
	"time"
)

func init() {
	map[string]func(){
		"nothing":  func() {},
		"constant": func() { former.NewSource(1).Int63() },
		"time":     func() { former.NewSource(time.Now().UnixNano()) },
		"v1":       func() { former.Int() },
		"v2":       func() { rand.Int() },
		"hash":     func() { maphash.MakeSeed() },
		"crypto":   func() { secure.Text() },
	}[os.Getenv("DRAWS")]()
}

func TestDraws(*testing.T) { rand.Int() }
