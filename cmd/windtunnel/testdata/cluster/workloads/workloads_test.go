// Package workloads has the ready workloads on a small server, which is correct or has one mistake.
package workloads

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/check/model"
	"github.com/windtunnel/windtunnel/sim/cluster"
)

// serve keeps a list in a file of lines: "add N", and "take" for the first element. It responds to these and to "read".
// Its argument names its mistake.
func serve() {
	mistake, began := os.Args[1], time.Now()
	file, err := os.OpenFile("log", os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o644)
	must(err)
	text, err := os.ReadFile("log")
	must(err)
	text = text[:strings.LastIndex(string(text), "\n")+1] // without a torn line
	must(file.Truncate(int64(len(text))))
	if mistake != "no sync" {
		must(file.Sync())
	}
	var mu sync.Mutex
	var list, cached []string
	apply := func(line string) (reply []string) {
		if element, ok := strings.CutPrefix(line, "add "); ok {
			list = append(list, element)
		} else if line == "take" && len(list) > 0 {
			if reply = list[:1]; mistake != "keeps" {
				list = list[1:]
			}
		}
		return reply
	}
	for line := range strings.SplitSeq(string(text), "\n") {
		apply(line)
	}
	handle := func(line string) []string {
		mu.Lock()
		defer mu.Unlock()
		if line == "read" && mistake == "cache" {
			defer func() { cached = slices.Clone(list) }()
			return cached
		} else if line == "read" {
			return slices.Clone(list)
		}
		switch {
		case mistake == "no writes", mistake == "no writes after a restart" && len(text) > 0,
			mistake == "no deliveries" && line == "take",
			mistake == "stuck until a restart" && len(text) == 0 && line != "take" && time.Since(began) > lasts/2:
			return []string{"error"}
		}
		beforeWrite()
		_, err := file.WriteString(line + "\n")
		if err != nil && mistake == "read-only after an error" {
			mistake = "no writes"
			return []string{"error"}
		}
		must(err)
		if mistake != "no sync" {
			must(file.Sync())
		}
		if mistake == "twice" && line == "add 3" {
			apply(line)
		}
		return apply(line)
	}
	listener, err := net.Listen("tcp", ":80")
	must(err)
	for {
		conn, err := listener.Accept()
		must(err)
		go func() {
			defer conn.Close()
			if line, err := bufio.NewReader(conn).ReadString('\n'); err == nil {
				fmt.Fprintln(conn, strings.Join(handle(strings.TrimSpace(line)), " "))
			}
		}()
	}
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// serveOnceCreated has a mistake that only its first write can meet: that creates two files, one after the other. If the
// power fails between them, each later start takes the log for incomplete, and empties it.
func serveOnceCreated() {
	_, noFirst := os.Stat("first")
	_, noSecond := os.Stat("second")
	if noFirst == nil && noSecond != nil {
		must(os.WriteFile("log", nil, 0o644))
	}
	beforeWrite = sync.OnceFunc(func() {
		for _, name := range []string{"first", "second"} {
			if noFirst != nil {
				file, err := os.Create(name)
				must(err)
				must(file.Sync())
			}
		}
	})
	serve()
}

var beforeWrite = func() {}

// serveIfConnected exits unless it reaches node b when it starts, as many services do.
func serveIfConnected() {
	time.Sleep(100 * time.Millisecond)
	_, err := net.DialTimeout("tcp", "b:80", 50*time.Millisecond)
	must(err)
	serve()
}

func ask(ctx context.Context, server, line string) (numbers []int, err error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", server+":80")
	if err != nil {
		return nil, fmt.Errorf("%w: %w", cluster.ErrRefused, err)
	}
	defer conn.Close()
	deadline, _ := ctx.Deadline()
	conn.SetDeadline(deadline)
	fmt.Fprintln(conn, line)
	reply, err := bufio.NewReader(conn).ReadString('\n')
	for word := range strings.FieldsSeq(reply) {
		number, err := strconv.Atoi(word)
		if err != nil {
			return nil, fmt.Errorf("the server responds %q", word)
		}
		numbers = append(numbers, number)
	}
	return numbers, err
}

func add(ctx context.Context, server string, element int) error {
	_, err := ask(ctx, server, fmt.Sprint("add ", element))
	return err
}

const lasts = 4 * time.Second

var faults = []cluster.Fault{cluster.PowerCuts, cluster.Partitions, cluster.Pauses, cluster.Restarts}

func start(t *testing.T, mistake string) (*cluster.Cluster, []*cluster.Node) {
	c := cluster.New(t)
	return c, []*cluster.Node{c.StartFunc("a", serve, mistake)}
}

func set(t *testing.T, mistake string, staleReads bool) {
	c, servers := start(t, mistake)
	checkSet(c, servers, faults, staleReads)
}

func checkSet(c *cluster.Cluster, servers []*cluster.Node, faults []cluster.Fault, staleReads bool) {
	c.CheckSet(cluster.Set{
		Servers: servers, Faults: faults, For: lasts, StaleReads: staleReads, Add: add,
		Read: func(ctx context.Context, server string) ([]int, error) { return ask(ctx, server, "read") },
	})
}

func counter(t *testing.T, mistake string, staleReads bool) {
	c, servers := start(t, mistake)
	sent := 0
	c.CheckCounter(cluster.Counter{
		Servers: servers, Disturbed: servers, Faults: faults, For: lasts, StaleReads: staleReads,
		Increment: func(ctx context.Context, server string) error {
			sent++
			return add(ctx, server, sent)
		},
		Read: func(ctx context.Context, server string) (int, error) {
			list, err := ask(ctx, server, "read")
			return len(list), err
		},
	})
}

func queue(t *testing.T, mistake string, atLeastOnce bool) {
	c, servers := start(t, mistake)
	c.CheckQueue(cluster.Queue{
		Servers: servers, Faults: faults, For: lasts, AtLeastOnce: atLeastOnce, Enqueue: add,
		Dequeue: func(ctx context.Context, server string) (int, bool, error) {
			head, err := ask(ctx, server, "take")
			if len(head) == 0 {
				return 0, false, err
			}
			return head[0], true, err
		},
	})
}

func TestCorrectSet(t *testing.T)             { set(t, "none", false) }
func TestCorrectCounter(t *testing.T)         { counter(t, "none", false) }
func TestCorrectQueue(t *testing.T)           { queue(t, "none", false) }
func TestCorrectEventualSet(t *testing.T)     { set(t, "cache", true) }
func TestCorrectEventualCounter(t *testing.T) { counter(t, "cache", true) }

func TestLostSet(t *testing.T)           { set(t, "no sync", false) }
func TestLostEventualSet(t *testing.T)   { set(t, "no sync", true) }
func TestLostCounter(t *testing.T)       { counter(t, "no sync", false) }
func TestLostQueue(t *testing.T)         { queue(t, "no sync", false) }
func TestLostBehindTheHead(t *testing.T) { queue(t, "keeps", true) }
func TestTwiceSet(t *testing.T)          { set(t, "twice", false) }
func TestTwiceCounter(t *testing.T)      { counter(t, "twice", false) }
func TestTwiceQueue(t *testing.T)        { queue(t, "keeps", false) }

func TestNoIncrement(t *testing.T)        { counter(t, "no writes", false) }
func TestNoWriteAfterFaults(t *testing.T) { set(t, "no writes after a restart", false) }

func TestNoDelivery(t *testing.T) {
	c, servers := start(t, "no deliveries")
	began := time.Now()
	c.CheckQueue(cluster.Queue{
		Servers: servers, For: lasts, Enqueue: add,
		Dequeue: func(ctx context.Context, server string) (int, bool, error) {
			_, err := ask(ctx, server, "take")
			if time.Since(began) > 100*time.Second {
				err = nil // The queue seems to be empty, after enough failures to explain every loss.
			}
			return 0, false, err
		},
	})
}

func TestNoRecord(t *testing.T) { cluster.Store(t, "./silent") }

func TestNoResponse(t *testing.T) {
	c := cluster.New(t)
	history := c.NewHistory()
	history.Call(0, model.Read{})
	c.Linearizable("it is linearizable", model.Register(0), history)
}

// One history without a response is no mistake, nor is a run in which faults prevent all responses.
func TestCorrectHistories(t *testing.T) {
	c, servers := start(t, "none")
	servers[0].WaitForPort(80)
	c.Disturb(cluster.Crashes)
	time.Sleep(time.Second)
	history := c.NewHistory()
	c.Linearizable("an unused key", model.Register(0), history)
	if operation := history.Call(0, model.Write[int]{Value: 1}); add(t.Context(), "a", 1) == nil {
		operation.Return(nil)
	}
	c.Linearizable("a used key", model.Register(0), history)
}

func TestFirstStart(t *testing.T) {
	c := cluster.New(t)
	checkSet(c, []*cluster.Node{c.StartFunc("a", serveOnceCreated, "none")}, []cluster.Fault{cluster.PowerCuts}, false)
}

// serveWithIdentity writes a file at its first start. Unless it renames that, a crash can leave it empty for ever.
func serveWithIdentity() {
	if _, err := os.Stat("id"); err != nil {
		must(os.WriteFile(os.Args[1], []byte("7"), 0o644))
		must(os.Rename(os.Args[1], "id"))
	}
	text, err := os.ReadFile("id")
	must(err)
	_, err = strconv.Atoi(string(text))
	must(err)
	serve()
}

func identity(t *testing.T, draft string, fault cluster.Fault) {
	c := cluster.New(t)
	checkRegister(c, []*cluster.Node{c.StartFunc("a", serveWithIdentity, draft)}, time.Second, fault)
}

func checkRegister(c *cluster.Cluster, servers []*cluster.Node, lasts time.Duration, faults ...cluster.Fault) {
	c.CheckRegister(cluster.Register{
		Servers: servers, Faults: faults, For: lasts, Write: add,
		Read: func(ctx context.Context, server string) (int, error) {
			list, err := ask(ctx, server, "read")
			return append([]int{0}, list...)[len(list)], err
		},
	})
}

func TestFirstStartInPlace(t *testing.T)    { identity(t, "id", cluster.Crashes) }
func TestFirstStartRenames(t *testing.T)    { identity(t, "id.new", cluster.Crashes) }
func TestFirstStartOnlyPauses(t *testing.T) { identity(t, "id", cluster.Pauses) }

func TestCorrectExitAtFirstStart(t *testing.T) {
	c := cluster.New(t)
	c.StartFunc("b", serve, "none").WaitForPort(80)
	checkSet(c, []*cluster.Node{c.StartFunc("a", serveIfConnected, "none")}, []cluster.Fault{cluster.Partitions}, false)
}

// An exit with another code than those that are expected fails the test.
func TestUnexpectedExit(t *testing.T) {
	n := cluster.New(t).Add("a")
	n.RestartOnExit(3)
	n.StartFunc(func() { os.Exit(4) })
	time.Sleep(time.Second)
}
