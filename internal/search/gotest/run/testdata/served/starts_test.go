package served

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"
)

var (
	start = flag.String("start", "", "what TestMain does")
	fifo  = flag.String("fifo", "", "TestSpins keeps it open")

	startValue = fmt.Sprint(rand.Int())
	startPid   = os.Getpid()
	startTime  time.Time
)

func TestMain(m *testing.M) {
	flag.Parse()
	switch *start {
	case "clock":
		startTime = time.Now()
		startValue += startTime.String()
	case "settle":
		runtime.Gosched()
	case "pid":
		for range os.Getpid() % 997 {
			go func() {}()
		}
	case "announce":
		println(startPid)
	case "read":
		os.ReadFile("go.mod")
	case "write":
		os.WriteFile(filepath.Join(os.TempDir(), "data"), nil, 0o600)
	case "open":
		os.Open("go.mod")
	case "crash":
		if requestPipe() != 0 {
			panic("in a server")
		}
	case "block":
		if pipe := requestPipe(); pipe != 0 {
			syscall.Read(pipe, make([]byte, 1))
		}
	case "thread":
		runtime.LockOSThread()
		runtime.UnlockOSThread()
	}
	fmt.Println("before")
	m.Run()
	fmt.Println("after")
}

func TestStart(t *testing.T) {
	fmt.Println(startValue)
	if age := time.Since(startTime); !startTime.IsZero() && age.Abs() > time.Second {
		t.Fatal("the clock has jumped")
	}
}

func TestArguments(t *testing.T) {
	for _, argument := range os.Args[1:] {
		if argument[0] != '-' {
			t.Errorf("go test passes no argument such as %q", argument)
		}
	}
}

func TestPid(t *testing.T) {
	if os.Getpid() != startPid {
		t.Fatal("another process")
	}
}

func TestFails(t *testing.T) { t.Fatal("wrong") }

// The following tests do their work only in runs that begin at another time of day.
func unusual() bool { return time.Now().UTC().Hour() != 10 }

func TestProcess(t *testing.T) {
	if unusual() {
		fmt.Println(exec.Command("true").Run())
	}
}

func TestMemory(t *testing.T) {
	if unusual() {
		kept = make([]byte, 2<<30)
	}
}

func TestConnects(t *testing.T) {
	if unusual() {
		fd, _ := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
		fmt.Println(syscall.Connect(fd, &syscall.SockaddrUnix{Name: flag.Arg(0)}))
	}
}

func TestSpins(t *testing.T) {
	if unusual() {
		os.OpenFile(*fifo, os.O_WRONLY, 0)
		for {
		}
	}
}

// requestPipe returns the descriptor at which a run server gets its requests, or 0 in another process.
func requestPipe() int {
	const moved = 60 // by seededServerInit
	if target, _ := os.Readlink(fmt.Sprint("/proc/self/fd/", moved)); strings.HasPrefix(target, "pipe:") {
		return moved
	}
	return 0
}
