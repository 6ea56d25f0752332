// Package operator has workloads with a limit and with actions, on servers that keep a list in memory.
package operator

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

// serve begins with the list of its peer, and adds each line to it. A snapshot doubles the list by mistake.
func serve() {
	list, _ := ask(context.Background(), os.Args[1], "")
	listener, _ := net.Listen("tcp", ":80")
	for {
		conn, _ := listener.Accept()
		line, _ := bufio.NewReader(conn).ReadString('\n')
		if line == "snapshot\n" {
			line = list
		}
		list = strings.TrimSpace(list + " " + line)
		fmt.Fprintln(conn, list)
		conn.Close()
	}
}

func ask(ctx context.Context, server, line string) (string, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", server+":80")
	if err != nil {
		return "", err
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(time.Second))
	fmt.Fprintln(conn, line)
	reply, err := bufio.NewReader(conn).ReadString('\n')
	return strings.TrimSpace(reply), err
}

// set writes to all nodes, and reads from the first.
func set(nodes ...*cluster.Node) cluster.Set {
	return cluster.Set{
		Servers: nodes[:1], Disturbed: nodes, For: time.Second,
		Add: func(ctx context.Context, _ string, element int) (all error) {
			for _, n := range nodes {
				_, err := ask(ctx, n.Name(), strconv.Itoa(element))
				all = errors.Join(all, err)
			}
			return all
		},
		Read: func(ctx context.Context, server string) (elements []int, _ error) {
			list, err := ask(ctx, server, "")
			for word := range strings.FieldsSeq(list) {
				element, _ := strconv.Atoi(word)
				elements = append(elements, element)
			}
			return elements, err
		},
	}
}

func mirror(t *testing.T, limit int) {
	c := cluster.New(t)
	s := set(c.StartFunc("a", serve, "b"), c.StartFunc("b", serve, "a"))
	s.Faults, s.Limit.Nodes = []cluster.Fault{cluster.PowerCuts}, limit
	c.CheckSet(s)
}

func TestMirrorLimited(t *testing.T)   { mirror(t, 1) }
func TestMirrorUnlimited(t *testing.T) { mirror(t, 0) }

func TestActions(t *testing.T) {
	c := cluster.New(t)
	s := set(c.StartFunc("a", serve, "a"))
	s.For = 10 * time.Second
	s.Actions = []cluster.Action{
		{Name: "upgrade", Do: func(context.Context, string) error { return errors.New("not found") }},
		{Name: "snapshot", Do: func(ctx context.Context, server string) error {
			_, err := ask(ctx, server, "snapshot")
			return err
		}},
	}
	c.CheckSet(s)
}

// serveUntilSignal takes the time of its second argument to shut down.
func serveUntilSignal() {
	ctx, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	go serve()
	<-ctx.Done()
	takes, _ := time.ParseDuration(os.Args[2])
	time.Sleep(takes)
	os.Exit(0)
}

func shutDown(t *testing.T, takes string, everyServer bool) {
	c := cluster.New(t)
	s := set(c.StartFunc("a", serve, "a"))
	s.Disturbed = []*cluster.Node{c.StartFunc("b", serveUntilSignal, "b", takes)}
	s.Faults, s.EveryServer = []cluster.Fault{cluster.Restarts}, everyServer
	c.CheckSet(s)
}

func TestShutdownSlow(t *testing.T)        { shutDown(t, "1m", true) }
func TestShutdownMayHang(t *testing.T)     { shutDown(t, "1h", false) }
func TestShutdownMustNotHang(t *testing.T) { shutDown(t, "1h", true) }

// lastsFor fails unless a workload without For lasts for some time.
func lastsFor(t *testing.T, d time.Duration) {
	c, began := cluster.New(t), time.Now()
	s := set(c.StartFunc("a", serve, "a"))
	s.For = 0
	c.CheckSet(s)
	if time.Since(began) < d {
		t.Fatal("too short")
	}
}

func TestLengthOfARelease(t *testing.T) { lastsFor(t, 20*time.Second) }
func TestLengthBeyond(t *testing.T)     { lastsFor(t, time.Minute) }
