package programs

import (
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

// The folder bank has one service in four languages. It reads a balance and writes it back, so one of two concurrent
// deposits may be lost. With the argument --lock, it reads with FOR UPDATE.
func TestBugPython(t *testing.T)   { deposit(t, startPython) }
func TestFixedPython(t *testing.T) { deposit(t, startPython, "--lock") }
func TestBugNode(t *testing.T)     { deposit(t, startNode) }
func TestFixedNode(t *testing.T)   { deposit(t, startNode, "--lock") }
func TestBugRust(t *testing.T)     { deposit(needs(t, "built/bank"), startRust) }
func TestFixedRust(t *testing.T)   { deposit(needs(t, "built/bank"), startRust, "--lock") }
func TestBugJava(t *testing.T)     { deposit(needs(t, "built/Bank.class"), startJava) }
func TestFixedJava(t *testing.T)   { deposit(needs(t, "built/Bank.class"), startJava, "--lock") }

func startPython(n *cluster.Node, args []string) {
	n.StartServer("/usr/bin/python3", append([]string{"-B", "bank/bank.py"}, args...)...)
}

func startNode(n *cluster.Node, args []string) {
	n.Setenv("NODE_PATH", "/usr/share/nodejs") // Debian installs node-pg there. A copy in node_modules comes first.
	n.StartServer("node", append([]string{"bank/bank.js"}, args...)...)
}

func startRust(n *cluster.Node, args []string) { n.StartServer("built/bank", args...) }

func startJava(n *cluster.Node, args []string) {
	// These options only speed up the start of the JVM, which each run repeats.
	options := []string{"-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Xmx128m"}
	n.StartServer("java", append(append(options, "-cp", "built:/usr/share/java/postgresql.jar", "Bank"), args...)...)
}

func needs(t *testing.T, file string) *testing.T {
	if _, err := os.Stat(file); err != nil {
		t.Skipf("build %s first: go generate", file)
	}
	return t
}

func deposit(t *testing.T, start func(*cluster.Node, []string), args ...string) {
	c := cluster.New(t)
	db := c.Postgres("db", cluster.SQL("CREATE TABLE accounts (balance int); INSERT INTO accounts VALUES (0)"))
	bank := c.Add("bank")
	start(bank, args)
	bank.WaitForPort(8080)
	var confirmed atomic.Int64
	send := func() (string, error) {
		response, err := cluster.HTTP("POST", "http://bank:8080/deposit", "").Send()
		if response == "200 done" {
			confirmed.Add(1)
		}
		return response, err
	}
	if response, err := send(); confirmed.Load() == 0 {
		t.Fatalf("without faults, the response is %q: %v", response, err)
	}

	c.Disturb(cluster.SlowLinks)
	var clients sync.WaitGroup
	for range 2 {
		clients.Go(func() {
			for range 2 {
				time.Sleep(rand.N(30 * time.Millisecond))
				send() // A deposit that fails may or may not count.
			}
		})
	}
	clients.Wait()
	c.Calm()
	balance, _ := strconv.ParseInt(db.Query("SELECT balance FROM accounts")[0][0], 10, 64)
	if balance < confirmed.Load() {
		t.Fatalf("the balance in accounts is %d after %d confirmed deposits", balance, confirmed.Load())
	}
}
