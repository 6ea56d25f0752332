package store

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core/gate/internal/job"
	"github.com/windtunnel/windtunnel/core/ledger"
	"github.com/windtunnel/windtunnel/core/wire"
)

// Format is the version of the records. It must be raised when the previous release would misread them.
const Format = 1

// The keys of the ledger, or their prefixes.
const (
	gateRecord     = "gate"
	jobRecords     = "job/"
	keyRecords     = "key/"
	managerRecords = "manager/"
)

// Gate is the record of the gate itself: the Format of the ledger, and the gate's boot id. A gate that restarts from
// the ledger keeps that id.
type Gate struct{ Format, Boot uint64 }

// Fields implements wire.Message.
func (g *Gate) Fields(c *wire.Coder) {
	c.Uint64(1, &g.Format)
	c.Uint64(2, &g.Boot)
}

// Change returns the change that stores it.
func (g *Gate) Change() ledger.Change { return ledger.Change{Key: gateRecord, Value: wire.Marshal(g)} }

// Key is an idempotency key. It gets a record of its own when its job is forgotten.
type Key struct {
	Job               string
	Digest            uint64 // the hash of the submission
	Name, Owner, Team string // the key itself, and the client that submitted the job, with its team
}

// KeyOf returns the key of a job.
func KeyOf(id string, plan *job.Plan) Key {
	return Key{Job: id, Digest: plan.Digest, Name: plan.Key, Owner: plan.Owner, Team: plan.Team}
}

// Fields implements wire.Message.
func (k *Key) Fields(c *wire.Coder) {
	c.String(1, &k.Job)
	c.Uint64(2, &k.Digest)
	c.String(3, &k.Name)
	c.String(4, &k.Owner)
	c.String(5, &k.Team)
}

// record returns where the ledger has the key. Keys of different owners may have the same name.
func (k *Key) record() string {
	if k.Owner == "" {
		return keyRecords + k.Name
	}
	return keyRecords + k.Name + "\n" + k.Job
}

// Removal returns the change that removes the key.
func (k *Key) Removal() ledger.Change { return ledger.Change{Key: k.record(), Delete: true} }

// Leader records which manager process leads a datacenter, and which processes led it before.
type Leader struct {
	Term        uint64        // counts how often another process began to lead
	Boot        uint64        // the boot id of the leading manager, which identifies its process
	Place       string        // the manager's machine and address; empty in ledgers of the first release
	GateTimeout time.Duration // how long the manager keeps responding to workers while no gate responds
	Displaced   []uint64      // boot ids of the managers that it replaced
	Earlier     time.Duration // how long displaced managers may still respond to workers, from this write on
}

// Fields implements wire.Message.
func (l *Leader) Fields(c *wire.Coder) {
	c.Uint64(1, &l.Term)
	c.Uint64(2, &l.Boot)
	c.String(3, &l.Place)
	c.Duration(4, &l.GateTimeout)
	c.Uint64s(5, &l.Displaced)
	c.Duration(6, &l.Earlier)
}

// Change returns the change that stores it as the leader of a datacenter.
func (l *Leader) Change(datacenter string) ledger.Change {
	return ledger.Change{Key: managerRecords + datacenter, Value: wire.Marshal(l)}
}

// RemoveLeader returns the change that removes the leader of a datacenter.
func RemoveLeader(datacenter string) ledger.Change {
	return ledger.Change{Key: managerRecords + datacenter, Delete: true}
}

// Contents holds all records of a ledger, decoded.
type Contents struct {
	Gate    Gate               // zero in a new ledger
	Keys    []Key              // the idempotency keys of jobs that are forgotten
	Leaders map[string]*Leader // by datacenter
	Jobs    []*Found           // the records of each job, sorted by id
}

// Read reads all records. An unreadable record of a job does not fail Read: the error affects only that job.
func Read(ctx context.Context, l ledger.Ledger) (*Contents, error) {
	all := &Contents{Leaders: map[string]*Leader{}}
	err := l.Read(ctx, func(key string, value []byte) error {
		if err := all.add(key, value); err != nil {
			return fmt.Errorf("record %q: %w", key, err)
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("gate: read the ledger: %w", err)
	}
	return all, nil
}

func (c *Contents) add(record string, value []byte) error {
	if record == gateRecord {
		err := wire.UnmarshalStored(value, &c.Gate)
		if err == nil && c.Gate.Format != Format {
			err = fmt.Errorf("its format is %d, and this version reads %d: "+
				"use the version that wrote it, or a later one", c.Gate.Format, Format)
		}
		return err
	}
	if name, is := strings.CutPrefix(record, keyRecords); is {
		var key Key
		err := wire.UnmarshalStored(value, &key)
		key.Name = cmp.Or(key.Name, name) // earlier versions did not store it in the value
		c.Keys = append(c.Keys, key)
		return err
	}
	if datacenter, is := strings.CutPrefix(record, managerRecords); is {
		c.Leaders[datacenter] = &Leader{}
		return wire.UnmarshalStored(value, c.Leaders[datacenter])
	}
	id, part, _ := strings.Cut(strings.TrimPrefix(record, jobRecords), "/")
	if len(c.Jobs) == 0 || c.Jobs[len(c.Jobs)-1].ID != id {
		c.Jobs = append(c.Jobs, &Found{ID: id})
	}
	found := c.Jobs[len(c.Jobs)-1]
	if err := found.add("/"+part, value); err != nil && found.err == nil {
		found.err = fmt.Errorf("record %q: %w", record, err)
	}
	return nil
}
