package fields

import (
	"iter"
	"maps"
	"slices"

	"github.com/windtunnel/windtunnel/sim"
)

// orders finds the orders of a run that are lost or overtaken. Only a later order on the same link counts: an order to
// a node that never returns is not lost, because nothing depends on it.
type orders struct {
	underWay  map[string][]*order // by receiver, in the order of sending
	overtaken []*order
}

// order is a message that tells a node what to do.
type order struct {
	from, message string
	kinds         []string
	isPassed      bool // a later order on its link has arrived
}

func (o *orders) send(l sim.Link, message []byte, kinds []string) {
	if o.underWay == nil {
		o.underWay = map[string][]*order{}
	}
	o.underWay[l.To] = append(o.underWay[l.To], &order{from: l.From, message: string(message), kinds: kinds})
}

// receive is called for any message that a node receives.
func (o *orders) receive(node string, message []byte) {
	all := o.underWay[node]
	// Notifications may be equal. Taking the last of them never reports an order as overtaken that was only lost.
	for i, arrived := range slices.Backward(all) {
		if arrived.message != string(message) {
			continue
		}
		for _, earlier := range all[:i] {
			earlier.isPassed = earlier.isPassed || earlier.from == arrived.from && earlier.message != arrived.message
		}
		if arrived.isPassed {
			o.overtaken = append(o.overtaken, arrived)
		}
		o.underWay[node] = slices.Delete(all, i, i+1)
		return
	}
}

// fates yields the kinds of the orders that were lost or overtaken. Call it at the end of the run.
func (o *orders) fates() iter.Seq2[string, Use] {
	uses := map[string]Use{}
	for _, x := range o.overtaken {
		for _, kind := range x.kinds {
			uses[kind] |= Overtaken
		}
	}
	for _, all := range o.underWay {
		for _, x := range all {
			for _, kind := range x.kinds {
				if x.isPassed {
					uses[kind] |= Lost
				}
			}
		}
	}
	return maps.All(uses)
}
