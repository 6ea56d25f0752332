package recipes

import (
	"fmt"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

// JetStream stores a message once if each attempt to publish it has the same ID. The node runs the real server, which
// go.mod has as a tool.
func TestNATS(t *testing.T) {
	const messages = 5
	c := cluster.New(t)
	c.Start("nats", "github.com/nats-io/nats-server/v2", "--jetstream", "--store_dir=/var/lib/nats").WaitForPort(4222)
	conn, err := nats.Connect("nats://nats:4222", nats.MaxReconnects(-1))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	js, err := conn.JetStream()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := js.AddStream(&nats.StreamConfig{Name: "orders", Duplicates: time.Hour}); err != nil {
		t.Fatal(err)
	}

	for n := range messages {
		publish := func() error {
			_, err := js.Publish("orders", []byte("tea"), nats.MsgId(fmt.Sprint("order", n)))
			return err
		}
		c.Disturb(cluster.Cuts, cluster.LostReplies)
		err := publish()
		c.Calm()
		if err != nil {
			c.Eventually("a retry succeeds", time.Minute, publish)
		}
	}

	c.Eventually("each message is stored once", time.Minute, func() error {
		stream, err := js.StreamInfo("orders")
		if err == nil && stream.State.Msgs != messages {
			return fmt.Errorf("the stream has %d messages, want %d", stream.State.Msgs, messages)
		}
		return err
	})
}
