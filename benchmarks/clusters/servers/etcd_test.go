package servers

import (
	"context"
	"fmt"
	"strconv"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

func TestEtcd(t *testing.T)            { etcd(t) }
func TestEtcdWithoutSync(t *testing.T) { etcd(t, "--unsafe-no-fsync") }

func etcd(t *testing.T, args ...string) {
	c := cluster.New(t)
	var nodes []*cluster.Node
	clients := map[string]*clientv3.Client{}
	for _, name := range names { // names lists the nodes: a, b and c
		nodes = append(nodes, c.Start(name, "go.etcd.io/etcd/server/v3", append(args,
			"--name="+name, "--data-dir=/var/lib/etcd", "--log-level=warn",
			"--listen-peer-urls=http://0.0.0.0:2380", "--initial-advertise-peer-urls=http://"+name+":2380",
			"--listen-client-urls=http://0.0.0.0:2379", "--advertise-client-urls=http://"+name+":2379",
			"--initial-cluster=a=http://a:2380,b=http://b:2380,c=http://c:2380")...))
		client, err := clientv3.New(clientv3.Config{Endpoints: []string{name + ":2379"}, Logger: zap.NewNop()})
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		clients[name] = client
	}
	c.CheckSet(cluster.Set{
		Servers: nodes, Faults: []cluster.Fault{cluster.PowerCuts, cluster.Partitions}, For: 8 * time.Second,
		Add: func(ctx context.Context, server string, element int) error {
			_, err := clients[server].Put(ctx, fmt.Sprint("set/", element), strconv.Itoa(element))
			return err
		},
		Read: func(ctx context.Context, server string) (elements []int, err error) {
			response, err := clients[server].Get(ctx, "set/", clientv3.WithPrefix())
			if err != nil {
				return nil, err
			}
			for _, pair := range response.Kvs {
				element, _ := strconv.Atoi(string(pair.Value)) // 0 is reported as unexpected
				elements = append(elements, element)
			}
			return elements, nil
		},
	})
}
