package children

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

// TestMain is also the child, which greets one client.
func TestMain(m *testing.M) {
	if os.Getenv("CHILD") == "" {
		os.Exit(m.Run())
	}
	listener, _ := net.Listen("tcp", "127.0.0.1:0")
	fmt.Println(listener.Addr())
	conn, _ := listener.Accept()
	io.WriteString(conn, "hello")
}

func askChild(t *testing.T) {
	child := exec.Command(os.Args[0])
	child.Env = append(os.Environ(), "CHILD=1")
	printed, _ := child.StdoutPipe()
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	defer child.Wait()
	defer child.Process.Kill()
	address, _ := bufio.NewReader(printed).ReadString('\n')
	conn, err := net.Dial("tcp", strings.TrimSpace(address))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if got, _ := io.ReadAll(conn); string(got) != "hello" {
		t.Fatalf("got %q", got)
	}
}

func sell() int64 {
	var sold atomic.Int64
	var tills sync.WaitGroup
	for range 2 {
		tills.Go(func() { sold.Store(sold.Load() + 1) })
	}
	tills.Wait()
	return sold.Load()
}

// countRuns returns how often the running test has called it, in any process.
func countRuns(t *testing.T) int64 {
	file, _ := os.OpenFile(os.Getenv("COUNTERS")+"/"+t.Name(), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	defer file.Close()
	file.Write([]byte{0})
	info, _ := file.Stat()
	return info.Size()
}

// differ makes the trace of each run another one.
func differ(runs int64) {
	for range runs {
		sell()
	}
}

func TestBugBesideChild(t *testing.T) {
	sold := sell()
	askChild(t)
	if sold != 2 {
		t.Fatal("a sale is lost")
	}
}

// Only two of three runs with the same delays notice the lost sale.
func TestBugInSomeRuns(t *testing.T) {
	sold, runs := sell(), countRuns(t)
	differ(runs % 3)
	if sold != 2 && runs%3 != 0 {
		t.Fatal("a sale is lost")
	}
}

func TestFailsOnce(t *testing.T) {
	runs := countRuns(t)
	differ(runs)
	if runs == 10 {
		t.Fatal("by chance")
	}
}

func TestTakesFileOfSocket(t *testing.T) {
	listener, _ := net.Listen("unix", t.TempDir()+"/socket")
	defer listener.Close()
	if _, err := listener.(*net.UnixListener).File(); err != nil {
		t.Fatal(err)
	}
}
