package nodedisk

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

// attributeChange is a change of a file's permissions or extended attributes that was not synced.
type attributeChange struct {
	number uint64 // the number of the operation that made the change
	stack  string // the program's stack at that operation, if known
	// The attributes of the file before the change.
	mode     uint64
	extended map[string][]byte
}

// setAttributes applies the record of an operation that sets the permissions and the time of a file, or changes an
// extended attribute.
func (i *inode) setAttributes(r record) {
	before := attributeChange{r.Number, r.stack, i.mode, i.xattrs}
	i.changedInOp = r.Number
	if r.Kind == shm.Set {
		i.mode, i.modified = r.Mode, int64(r.Offset)
		if i.mode == before.mode {
			return
		}
	} else {
		i.xattrs = map[string][]byte{} // Copy the map, because before shares it.
		maps.Copy(i.xattrs, before.extended)
		delete(i.xattrs, r.name)
		if r.Kind == shm.AttributeSet {
			i.xattrs[r.name] = bytes.Clone(r.data)
		}
	}
	if len(i.attributeChanges) == maxChanges {
		i.attributeChanges = slices.Delete(i.attributeChanges, 0, 1)
	}
	i.attributeChanges = append(i.attributeChanges, before)
}

// changesAfter returns the changes of attributes that were made after an operation.
func (i *inode) changesAfter(number uint64) []attributeChange {
	at := slices.IndexFunc(i.attributeChanges, func(c attributeChange) bool { return c.number > number })
	if at < 0 {
		return nil
	}
	return i.attributeChanges[at:]
}

// survivingAttributes decides which permissions and extended attributes of a file survive a power cut. The latest
// changes are lost first.
func (c *crash) survivingAttributes(i *inode, name string) (mode uint64, extended map[string][]byte) {
	changes := i.changesAfter(c.journaled) // changes up to the operation c.journaled are safely on the disk
	lost := 0
	switch {
	case c.outcome == losesAll:
		lost = len(changes)
	case c.outcome == losesSome && len(changes) > 0:
		lost = c.decide.choose("attributes of "+name, equalWeights(len(changes)+1)...)
	}
	if lost == 0 {
		return i.mode, i.xattrs
	}
	changes = changes[len(changes)-lost:]
	for _, change := range changes {
		c.lost.Changes++
		c.lost.add(fmt.Sprintf("a change of the permissions or attributes of %s is lost", name), change.stack)
	}
	return changes[0].mode, changes[0].extended
}
