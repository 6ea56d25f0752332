package watermill

import (
	"database/sql"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	wsql "github.com/ThreeDotsLabs/watermill-sql/pkg/sql"
	"github.com/ThreeDotsLabs/watermill/message"
	_ "github.com/lib/pq"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

const topic = "orders"

// Each message whose transaction has committed reaches the subscriber.
func TestCommittedMessagesArrive(t *testing.T) {
	c := cluster.New(t)
	db, err := sql.Open("postgres", c.Postgres("db").URL())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { db.Close() })
	arrived := subscribe(t, db)
	c.Disturb(cluster.Cuts, cluster.Pauses, cluster.SlowLinks)
	var committed sync.Map
	var writers sync.WaitGroup
	for writer := range 3 {
		writers.Go(func() {
			for n := range 5 {
				time.Sleep(rand.N(100 * time.Millisecond))
				if id := fmt.Sprintf("order%d-%d", writer, n); publish(db, id) == nil {
					committed.Store(id, true)
				}
			}
		})
	}
	writers.Wait()
	c.Calm()
	c.Eventually("all messages arrive", 5*time.Second, func() error {
		for id := range committed.Range {
			if _, ok := arrived.Load(id); !ok {
				return fmt.Errorf("%s is missing", id)
			}
		}
		return nil
	})
}

// subscribe returns a set to which the IDs of messages are added.
func subscribe(t *testing.T, db *sql.DB) *sync.Map {
	subscriber, err := wsql.NewSubscriber(db, wsql.SubscriberConfig{
		SchemaAdapter: wsql.DefaultPostgreSQLSchema{}, OffsetsAdapter: wsql.DefaultPostgreSQLOffsetsAdapter{},
		InitializeSchema: true, PollInterval: 100 * time.Millisecond,
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { subscriber.Close() })
	messages, err := subscriber.Subscribe(t.Context(), topic)
	if err != nil {
		t.Fatal(err)
	}
	var arrived sync.Map
	go func() {
		for m := range messages {
			arrived.Store(m.UUID, true)
			m.Ack()
		}
	}()
	return &arrived
}

func publish(db *sql.DB, id string) error {
	tx, err := db.Begin()
	if err != nil {
		return err
	}
	defer tx.Rollback()
	publisher, err := wsql.NewPublisher(tx, wsql.PublisherConfig{SchemaAdapter: wsql.DefaultPostgreSQLSchema{}}, nil)
	if err != nil {
		return err
	}
	if err := publisher.Publish(topic, message.NewMessage(id, []byte("{}"))); err != nil {
		return err
	}
	time.Sleep(rand.N(20 * time.Millisecond)) // the transaction's other work
	return tx.Commit()
}
