package recipes

import (
	"context"
	"fmt"
	"log"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

// serveKafka imitates one broker, with its data in memory. The broker advertises the address on which it listens, so
// that address must have the name of its node.
func serveKafka() {
	listen := func(network, _ string) (net.Listener, error) { return net.Listen(network, "kafka:9092") }
	_, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.ListenFn(listen), kfake.SeedTopics(1, "orders"))
	if err != nil {
		log.Fatal(err)
	}
	select {}
}

// An idempotent producer stores each record once, also if replies are lost.
func TestKafka(t *testing.T) {
	c := cluster.New(t)
	c.StartFunc("kafka", serveKafka).WaitForPort(9092)
	producer := kafkaClient(t, kgo.DefaultProduceTopic("orders"))
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	if err := producer.Ping(ctx); err != nil {
		t.Fatal(err)
	}

	c.Disturb(cluster.Cuts, cluster.LostReplies)
	var sent []string
	var produced kgo.FirstErrPromise
	for n := range 5 {
		sent = append(sent, fmt.Sprint("order", n))
		producer.Produce(ctx, kgo.StringRecord(sent[n]), produced.Promise())
		time.Sleep(100 * time.Millisecond)
	}
	c.Calm()
	if err := produced.Err(); err != nil {
		t.Fatal(err)
	}

	consumer := kafkaClient(t, kgo.ConsumeTopics("orders"), kgo.ConsumerGroup("warehouse"))
	var received []string
	for len(received) < len(sent) && ctx.Err() == nil {
		consumer.PollFetches(ctx).EachRecord(func(r *kgo.Record) { received = append(received, string(r.Value)) })
	}
	if !slices.Equal(received, sent) {
		t.Fatalf("received %q, want %q", received, sent)
	}
}

func kafkaClient(t *testing.T, options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers("kafka:9092"))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}
