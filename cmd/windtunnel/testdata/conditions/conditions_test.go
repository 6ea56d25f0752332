package conditions

import (
	"encoding/json"
	"net"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

func TestSameDay(t *testing.T) {
	if now := time.Now().UTC(); now.Day() != now.Add(time.Hour).Day() {
		t.Fatal("it is another day")
	}
}

// The goroutine remains blocked if the channel is closed first.
func TestBubbleLeaks(t *testing.T) {
	synctest.Test(t, func(*testing.T) {
		ended := make(chan bool)
		go func() {
			select {
			case <-ended:
				select {}
			default:
			}
		}()
		go close(ended)
	})
}

// serve calls a function with each connection.
func serve(handle func(net.Conn)) {
	listener, err := net.Listen("tcp", ":80")
	for err == nil {
		var conn net.Conn
		if conn, err = listener.Accept(); err == nil {
			handle(conn)
		}
	}
	panic(err)
}

func dial(t *testing.T, n *cluster.Node) net.Conn {
	n.WaitForPort(80)
	conn, err := net.Dial("tcp", n.Name()+":80")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn
}

func sendLong() { serve(func(conn net.Conn) { conn.Write(make([]byte, 2000)) }) }

func TestOneReadFromNode(t *testing.T) {
	conn := dial(t, cluster.New(t).StartFunc("a", sendLong))
	if n, _ := conn.Read(make([]byte, 2000)); n != 2000 {
		t.Fatal("the message is cut off")
	}
}

func sendTimes() {
	serve(func(conn net.Conn) {
		os.WriteFile("/own", nil, 0o600)
		own, _ := os.Stat("/own")
		given, _ := os.Stat("/given")
		json.NewEncoder(conn).Encode([]time.Time{time.Now(), own.ModTime(), given.ModTime()})
	})
}

func TestClocksAgree(t *testing.T) {
	n := cluster.New(t).Add("a")
	n.Disk().WriteFile("/given", []byte{1})
	n.StartFunc(sendTimes)
	var times []time.Time
	if err := json.NewDecoder(dial(t, n)).Decode(&times); err != nil {
		t.Fatal(err)
	}
	for i, other := range times {
		if behind := time.Since(other); behind < 0 || behind > time.Minute {
			t.Fatalf("time %d is %v behind", i, behind)
		}
	}
}

func TestClusterNearMidnight(t *testing.T) {
	c := cluster.New(t)
	c.StartFunc("a", sendLong)
	c.Eventually("it is early", time.Second, func() error {
		if time.Now().UTC().Hour() == 23 {
			return os.ErrDeadlineExceeded
		}
		return nil
	})
}
