// Package rapidseed gives the property-based tests of a test binary a fixed seed, so that a commit that has passed in
// CI also passes for a user. Each package whose tests use the library rapid imports it for that effect.
//
// The variable RAPID_SEED or the flag -rapid.seed selects another seed, and the value 0 a random one. The nightly run
// of CI draws a new seed, and prints it.
//
//simvet:outside it reads the environment of a test
package rapidseed

import (
	"flag"
	"os"

	_ "pgregory.net/rapid" // Package rapid declares the flag rapid.seed.
)

func init() {
	if os.Getenv("RAPID_SEED") != "" {
		return
	}
	if err := flag.Set("rapid.seed", "1"); err != nil {
		panic(err)
	}
}
