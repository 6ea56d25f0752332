package sequencer

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/races/orders"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// sender is the request, from 1, that has written to a connection at some time.
type sender struct {
	at      time.Duration
	request int
}

func (o *order) noteSender(p nodes.Packet, r *request) {
	o.senders[p.Conn] = append(o.senders[p.Conn], sender{p.Elapsed(), 1 + slices.Index(o.requests, r)})
}

// Attribute sets the requests in the traffic of the latest order, unless the order has left a doubt about them.
func (q *Sequencer) Attribute(guests []overlay.Guest) {
	if q.order == nil || q.order.Bound != "" && q.order.Bound != orders.Timed {
		return
	}
	senders := q.order.senders
	for _, g := range guests {
		for i, s := range g.Traffic {
			if next := senders[s.Conn]; !s.Reply && len(next) > 0 && next[0].at <= s.At {
				g.Traffic[i].Request, senders[s.Conn] = next[0].request, next[1:]
			}
		}
	}
}
