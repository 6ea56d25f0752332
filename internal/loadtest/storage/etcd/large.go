package etcd

import (
	"context"
	"fmt"
	"slices"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/windtunnel/windtunnel/core/ledger"
	"github.com/windtunnel/windtunnel/core/wire"
)

// version has the fencing token of the gate that owns the ledger, and the number of that gate's last commit.
type version struct {
	token, commit uint64
	redo          uint64 // the number of redo keys of an unfinished large commit (see commitLarge); otherwise 0
}

func (v version) String() string { return fmt.Sprintf("%x/%x/%x", v.token, v.commit, v.redo) }

// next is the version after a commit that fits in one transaction.
func (v version) next() version { return version{token: v.token, commit: v.commit + 1} }

// continues reports whether v has the same owner as an earlier version, and all of its commits.
func (v version) continues(earlier version) bool {
	return v.token == earlier.token && v.commit >= earlier.commit
}

func parseVersion(text string) (v version, err error) {
	if _, err := fmt.Sscanf(text, "%x/%x/%x", &v.token, &v.commit, &v.redo); err != nil {
		return v, fmt.Errorf("ledger: etcd: the version is %q: is the prefix used by another program?", text)
	}
	return v, nil
}

// operations returns the operations of a commit, and whether they fit in one transaction.
func (l *Ledger) operations(changes []ledger.Change) (out []clientv3.Op, fits bool) {
	size := 0
	for _, c := range lastOfEach(changes) {
		key := l.prefix + "records/" + c.Key
		// Delete the parts of a record that may be stored in parts. Their keys differ in the last 8 characters. isLarge
		// has the keys of the records that are stored in parts, and is nil until the ledger has been read.
		if l.isLarge == nil || l.isLarge[c.Key] {
			out = append(out, clientv3.OpDelete(l.part(c.Key, 0)[:len(l.part(c.Key, 0))-8], clientv3.WithPrefix()))
		}
		if c.Delete {
			out = append(out, clientv3.OpDelete(key))
		} else {
			out = append(out, clientv3.OpPut(key, "\x00"+string(c.Value)))
		}
		size += len(key) + len(c.Value)
		if len(out) > maxOperations || size > maxBytes {
			return nil, false
		}
	}
	return out, true
}

// lastOfEach returns the last change of each key: a transaction cannot change a key twice.
func lastOfEach(changes []ledger.Change) []ledger.Change {
	last := make(map[string]int, len(changes))
	for i, c := range changes {
		last[c.Key] = i
	}
	if len(last) == len(changes) {
		return changes
	}
	var out []ledger.Change
	for i, c := range changes {
		if last[c.Key] == i {
			out = append(out, c)
		}
	}
	return out
}

// savedChanges is the content of the redo keys.
type savedChanges struct{ list []savedChange }

// Fields implements wire.Message.
func (s *savedChanges) Fields(c *wire.Coder) { wire.List(c, 1, &s.list) }

type savedChange struct{ ledger.Change }

// Fields implements wire.Message.
func (s *savedChange) Fields(c *wire.Coder) {
	c.String(1, &s.Key)
	c.Bytes(2, &s.Value)
	c.Bool(3, &s.Delete)
}

// redo returns the etcd key of part n of the saved changes of a large commit.
func (l *Ledger) redo(n uint64) string { return fmt.Sprintf("%sredo/%08x", l.prefix, n) }

// commitLarge writes a commit that does not fit in a single transaction. It first saves the changes in parts, under the
// "redo" keys, like a redo log. Then it makes the commit take effect, by writing the number of these keys to the
// version. Only then does it write the records.
func (l *Ledger) commitLarge(ctx context.Context, changes []ledger.Change) error {
	var saved savedChanges
	for _, c := range lastOfEach(changes) {
		saved.list = append(saved.list, savedChange{c})
	}
	parts := uint64(0)
	for part := range slices.Chunk(wire.Marshal(&saved), maxPart) {
		put := clientv3.OpPut(l.redo(parts), string(part))
		if err := l.write(ctx, l.version.next(), []clientv3.Op{put}); err != nil {
			return err
		}
		parts++
	}
	next := l.version.next()
	next.redo = parts
	if err := l.write(ctx, next, nil); err != nil {
		return err
	}
	return l.finishRedo(ctx)
}

// finishRedo writes the records of a large commit that is in effect, and deletes its redo keys.
func (l *Ledger) finishRedo(ctx context.Context) error {
	parts := l.version.redo
	if parts == 0 {
		return nil
	}
	var encoded []byte
	for n := range parts {
		answer, err := l.get(ctx, l.redo(n))
		if err != nil {
			return err
		}
		if len(answer.Kvs) == 0 {
			return fmt.Errorf("ledger: etcd: %s is missing", l.redo(n))
		}
		encoded = append(encoded, answer.Kvs[0].Value...)
	}
	var saved savedChanges
	if err := wire.UnmarshalStored(encoded, &saved); err != nil {
		return fmt.Errorf("ledger: etcd: %s: %w", l.redo(0), err)
	}
	var batch []ledger.Change
	size := 0
	flush := func() error {
		operations, _ := l.operations(batch)
		batch, size = nil, 0
		next := l.version.next()
		next.redo = parts
		return l.write(ctx, next, operations)
	}
	for _, c := range saved.list {
		if len(c.Value) > maxPart {
			if err := l.writeLarge(ctx, c.Change, parts); err != nil {
				return err
			}
			continue
		}
		if len(batch) == maxOperations/2 || size+len(c.Value)+len(c.Key) > maxBytes/2 {
			if err := flush(); err != nil {
				return err
			}
		}
		batch, size = append(batch, c.Change), size+len(c.Value)+len(c.Key)
	}
	if err := flush(); err != nil {
		return err
	}
	return l.write(ctx, l.version.next(), []clientv3.Op{clientv3.OpDelete(l.prefix+"redo/", clientv3.WithPrefix())})
}

// writeLarge writes a record that is too large for one value.
func (l *Ledger) writeLarge(ctx context.Context, c ledger.Change, redo uint64) error {
	write := func(operation clientv3.Op) error {
		next := l.version.next()
		next.redo = redo
		return l.write(ctx, next, []clientv3.Op{operation})
	}
	first := l.part(c.Key, 0)
	if err := write(clientv3.OpDelete(first[:len(first)-8], clientv3.WithPrefix())); err != nil {
		return err
	}
	n := 0
	for part := range slices.Chunk(c.Value, maxPart) {
		if err := write(clientv3.OpPut(l.part(c.Key, n), string(part))); err != nil {
			return err
		}
		n++
	}
	if l.isLarge != nil {
		l.isLarge[c.Key] = true
	}
	return write(clientv3.OpPut(l.prefix+"records/"+c.Key, ""))
}
