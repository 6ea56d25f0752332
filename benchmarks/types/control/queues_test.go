package control

import (
	"testing"

	"github.com/Workiva/go-datastructures/queue"
	"github.com/hashicorp/go-memdb"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/puzpuzpuz/xsync/v4"

	"github.com/windtunnel/windtunnel/sim/ops"
)

// The tests of this file are negative controls: ops.Check calls the methods of third-party types without known bugs
// concurrently, and must report nothing.
func TestUMPSCQueue(t *testing.T) {
	type line = xsync.UMPSCQueue[int]
	// ops.Once marks an operation that a generated program calls at most once.
	ops.Check(t, xsync.NewUMPSCQueue[int], (*line).Enqueue, ops.Once((*line).Dequeue))
}

func TestPriorityQueue(t *testing.T) {
	type line = queue.PriorityQueue
	ops.Check(t, func() *line { return queue.NewPriorityQueue(4, true) }, (*line).Put, (*line).Get, (*line).Peek,
		(*line).Len, (*line).Disposed, (*line).Dispose, ops.Arg(func(choice int) queue.Item { return number(choice) }))
}

// number is an item of the priority queue.
type number int

func (n number) Compare(other queue.Item) int { return int(n - other.(number)) }

// table wraps a database with one table of one column, in the way that programs usually use it.
type table struct{ *memdb.MemDB }

type row struct{ Name string }

func newTable() *table {
	index := &memdb.IndexSchema{Name: "id", Unique: true, Indexer: &memdb.StringFieldIndex{Field: "Name"}}
	db, err := memdb.NewMemDB(&memdb.DBSchema{Tables: map[string]*memdb.TableSchema{
		"rows": {Name: "rows", Indexes: map[string]*memdb.IndexSchema{"id": index}},
	}})
	if err != nil {
		panic(err)
	}
	return &table{db}
}

func (t *table) Insert(name string) error {
	change := t.Txn(true)
	defer change.Abort()
	err := change.Insert("rows", row{name})
	change.Commit()
	return err
}

func (t *table) Delete() (int, error) {
	change := t.Txn(true)
	defer change.Commit()
	return change.DeleteAll("rows", "id")
}

func (t *table) Has(name string) (bool, error) {
	found, err := t.Txn(false).First("rows", "id", name)
	return found != nil, err
}

func TestMemDB(t *testing.T) {
	ops.Check(t, newTable, (*table).Insert, (*table).Delete, (*table).Has)
}

func TestRegistry(t *testing.T) {
	counter := func(choice int) prometheus.Collector {
		return prometheus.NewCounter(prometheus.CounterOpts{Name: []string{"a", "b", "c", "d"}[choice%4]})
	}
	ops.Check(t, prometheus.NewRegistry, (*prometheus.Registry).Register, (*prometheus.Registry).Unregister,
		ops.Named("Gather", func(r *prometheus.Registry) (int, error) {
			families, err := r.Gather()
			return len(families), err
		}), ops.Arg(counter))
}
