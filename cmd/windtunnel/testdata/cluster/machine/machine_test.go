package machine

import (
	"fmt"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

func look() {
	var u syscall.Utsname
	fmt.Println(syscall.Uname(&u), u.Nodename[:3])
	_, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", os.Getpid()))
	fmt.Println(err, os.WriteFile("/var/run/own.pid", nil, 0o644))
	time.Sleep(time.Hour)
}

func TestMachineIsItsOwn(t *testing.T) {
	n := cluster.New(t).StartFunc("ab", look)
	time.Sleep(time.Second)
	if got, want := n.Output(), "<nil> [97 98 0]\n<nil> <nil>\n"; got != want {
		t.Fatalf("the node prints %q, want %q", got, want)
	}
}
