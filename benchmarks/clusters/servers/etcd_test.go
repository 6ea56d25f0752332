package servers

import (
	"context"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

func TestEtcd(t *testing.T)            { etcd(t) }
func TestEtcdWithoutSync(t *testing.T) { etcd(t, "--unsafe-no-fsync") }

func etcd(t *testing.T, args ...string) {
	c := cluster.New(t)
	var nodes []*cluster.Node
	for _, name := range names {
		nodes = append(nodes, c.Start(name, "go.etcd.io/etcd/server/v3", append(args,
			"--name="+name, "--data-dir=/var/lib/etcd", "--log-level=warn",
			"--listen-peer-urls=http://0.0.0.0:2380", "--initial-advertise-peer-urls=http://"+name+":2380",
			"--listen-client-urls=http://0.0.0.0:2379", "--advertise-client-urls=http://"+name+":2379",
			"--initial-cluster=a=http://a:2380,b=http://b:2380,c=http://c:2380")...))
	}
	endpoints := []string{"a:2379", "b:2379", "c:2379"}
	client, err := clientv3.New(clientv3.Config{Endpoints: endpoints, Logger: zap.NewNop()})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	read := func(ctx context.Context) (texts []string, err error) {
		answer, err := client.Get(ctx, "write", clientv3.WithPrefix())
		if err != nil {
			return nil, err
		}
		for _, pair := range answer.Kvs {
			texts = append(texts, string(pair.Value))
		}
		return texts, nil
	}
	keepsWrites(t, c, nodes, service{
		prepare: func(ctx context.Context) error {
			_, err := read(ctx)
			return err
		},
		write: func(ctx context.Context, text string) error {
			_, err := client.Put(ctx, text, text)
			return err
		},
		read: read,
	})
}
