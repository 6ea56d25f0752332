package servers

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

func TestNATS(t *testing.T)            { jetStream(t, "always") }
func TestNATSWithoutSync(t *testing.T) { jetStream(t, `"2m"`) } // NATS's default sync interval

const natsConfig = `
server_name: %s
jetstream { store_dir: /var/lib/nats, sync_interval: %s }
cluster { name: test, listen: 0.0.0.0:6222, routes: [nats://a:6222, nats://b:6222, nats://c:6222] }
`

// jetStream checks that a replicated stream keeps every acknowledged message through power cuts and partitions.
func jetStream(t *testing.T, syncInterval string) {
	c := cluster.New(t)
	var nodes []*cluster.Node
	for _, name := range names { // names lists the nodes: a, b and c
		n := c.Add(name)
		n.Disk().WriteFile("/etc/nats.conf", fmt.Appendf(nil, natsConfig, name, syncInterval))
		n.Start("github.com/nats-io/nats-server/v2", "-c", "/etc/nats.conf")
		nodes = append(nodes, n)
	}
	// keepsWrites writes under these faults, and then requires that every acknowledged write can be read.
	keepsWrites(t, c, nodes, service{
		prepare: func(ctx context.Context) error {
			return withJetStream(func(js jetstream.JetStream) error {
				_, err := js.CreateStream(ctx, jetstream.StreamConfig{Name: "writes", Replicas: len(names)})
				return err
			})
		},
		write: func(ctx context.Context, text string) error {
			return withJetStream(func(js jetstream.JetStream) error {
				_, err := js.Publish(ctx, "writes", []byte(text))
				return err
			})
		},
		read: func(ctx context.Context) (texts []string, err error) {
			err = withJetStream(func(js jetstream.JetStream) error {
				texts, err = messages(ctx, js)
				return err
			})
			return texts, err
		},
	})
}

// withJetStream calls use with a new connection, so that no call waits for a server that has lost an earlier
// connection.
func withJetStream(use func(jetstream.JetStream) error) error {
	connection, err := nats.Connect("nats://a,nats://b,nats://c", nats.NoReconnect())
	if err != nil {
		return err
	}
	defer connection.Close()
	js, err := jetstream.New(connection)
	if err != nil {
		return err
	}
	return use(js)
}

// messages returns the messages of the stream. It first publishes a final message: when the leader has acknowledged
// that, it has stored all earlier messages.
func messages(ctx context.Context, js jetstream.JetStream) (texts []string, err error) {
	last, err := js.Publish(ctx, "writes", []byte("the end"))
	if err != nil {
		return nil, err
	}
	stream, err := js.Stream(ctx, "writes")
	if err != nil {
		return nil, err
	}
	for sequence := uint64(1); sequence < last.Sequence; sequence++ {
		message, err := stream.GetMsg(ctx, sequence)
		if err == nil {
			texts = append(texts, string(message.Data))
		} else if !errors.Is(err, jetstream.ErrMsgNotFound) {
			return nil, err
		}
	}
	return texts, nil
}
