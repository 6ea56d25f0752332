package overlay_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// The overlay of the installed toolchain is made once. Each test binary that is built with it can be run under any
// number of schedules.
func Example() {
	ctx := context.Background()
	cache, err := os.MkdirTemp("", "overlay-")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(cache)
	toolchain, err := overlay.FindToolchain(ctx, ".")
	if err != nil {
		panic(err)
	}
	o, err := overlay.Prepare(toolchain, cache)
	if err != nil {
		panic(err)
	}
	fmt.Println("go test -c -overlay", filepath.Base(o.File))

	// The first build takes a minute or more, so it is not part of this example:
	//
	//	err = o.Build(ctx, "queue", ".", "queue.test")
	run := overlay.Run{
		Binary: "queue.test", Folder: "queue", Test: "^TestPush$", Seed: 1,
		Delays: []overlay.Delay{{Goroutine: 8265537, Point: 106, Kind: overlay.Yield}},
	}
	fmt.Println(run.Test, "of", run.Binary, "in", run.Folder, "from seed", run.Seed, "with", len(run.Delays), "delay")
	// Output:
	// go test -c -overlay overlay.json
	// ^TestPush$ of queue.test in queue from seed 1 with 1 delay
}
