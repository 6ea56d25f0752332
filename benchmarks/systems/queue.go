package systems

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/wire"
)

const (
	brokers, producers = 3, 6
	batchSize          = 3
)

type (
	record struct {
		Key     string
		Headers map[string]string
		Body    []byte
		Made    int64 // in Unix nanoseconds
	}
	batch struct {
		Topic   string
		Records []record
	}
	position struct {
		Topic  string
		Offset int
	}
)

const (
	appendMethod rpc.Method[batch, position] = "queue.append"
	fetchMethod  rpc.Method[position, batch] = "queue.fetch"
)

// queue returns a message queue with chain replication. Each broker stores a batch on its disk, and passes it to the
// next one. A client appends a batch at the head of the chain, and then fetches it from the tail.
func queue() System {
	s := System{Name: "queue", clients: producers, pause: 100 * time.Millisecond, connect: connectProducer}
	for i := range brokers {
		s.servers = append(s.servers, server{fmt.Sprint("broker", i), func(env core.Env, disk core.Disk) error {
			file, err := disk.Create("log")
			if err != nil {
				return err
			}
			b := &broker{file: file, lock: env.NewLocker(), topics: map[string][]record{}}
			if i < brokers-1 {
				b.next = addressOf("broker", i+1)
			}
			return serveCalls(env, b.register)
		}})
	}
	return s
}

func connectProducer(env core.Env, node *rpc.Node, client int) func(context.Context, int) error {
	topic, head, tail := fmt.Sprint("orders-", client), addressOf("broker", 0), addressOf("broker", brokers-1)
	return func(ctx context.Context, i int) error {
		b, key := batch{Topic: topic}, fmt.Sprint("order-", i)
		for range batchSize {
			headers := map[string]string{"type": "order", "version": "2"}
			b.Records = append(b.Records, record{key, headers, make([]byte, 60), env.Wall().UnixNano()})
		}
		at, err := appendMethod.Call(ctx, node, head, b)
		if err != nil {
			return err
		}
		got, err := fetchMethod.Call(ctx, node, tail, at)
		if err == nil && (len(got.Records) != batchSize || got.Records[0].Key != key) {
			err = fmt.Errorf("the tail has %v, want %d records of %s", got.Records, batchSize, key)
		}
		return err
	}
}

type broker struct {
	next core.Address // empty at the tail
	file core.File

	lock   sync.Locker // guards the rest
	size   int64       // of the file
	topics map[string][]record
}

func (b *broker) register(node *rpc.Node) {
	appendMethod.Handle(node, func(ctx context.Context, _ core.Address, in batch) (position, error) {
		at, err := b.store(in)
		if err != nil || b.next == "" {
			return at, err
		}
		return appendMethod.Call(ctx, node, b.next, in)
	})
	fetchMethod.Handle(node, func(_ context.Context, _ core.Address, from position) (batch, error) {
		b.lock.Lock()
		defer b.lock.Unlock()
		return batch{from.Topic, b.topics[from.Topic][from.Offset:]}, nil
	})
}

// store appends a batch to the file and to its topic. A topic has one producer, so its batches come one at a time.
func (b *broker) store(in batch) (position, error) {
	encoded := wire.Marshal(wire.Plain(&in))
	b.lock.Lock()
	offset, at := b.size, position{in.Topic, len(b.topics[in.Topic])}
	b.size += int64(len(encoded))
	b.topics[in.Topic] = append(b.topics[in.Topic], in.Records...)
	b.lock.Unlock()
	if _, err := b.file.WriteAt(encoded, offset); err != nil {
		return at, err
	}
	return at, b.file.Sync()
}
