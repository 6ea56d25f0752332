package timeline

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/windtunnel/windtunnel/sim/trace"
)

// maxOwnLanes is the maximum number of clients with a separate lane each. If there are more, clients share
// lanes, one after the other.
const maxOwnLanes = 12

// assignLanes gives each client a lane, its row in the diagram of the history. drawn has the indexes in all of the
// operations that the diagram shows.
func (h *historyData) assignLanes(all []trace.Operation, drawn []int) {
	last := map[int]int64{} // the last position of each client
	for _, i := range drawn {
		last[all[i].Client] = max(last[all[i].Client], all[i].Called.Position, all[i].Ended.Position)
	}
	lanes, free := map[int]int{}, []int64{} // for each lane, the position after which it is free
	for _, i := range drawn {
		client, now := all[i].Client, all[i].Called.Position
		lane, known := lanes[client]
		if !known {
			lane = slices.IndexFunc(free, func(from int64) bool { return from < now })
			if lane < 0 || len(last) <= maxOwnLanes {
				lane = len(free)
				free = append(free, 0)
				h.Lanes = append(h.Lanes, h.clientName(client))
			} else {
				h.Lanes[lane] = "several"
			}
			lanes[client], free[lane] = lane, last[client]
		}
		h.Lane = append(h.Lane, lane)
	}
	if len(last) <= maxOwnLanes {
		h.sortLanes()
	}
}

// sortLanes sorts the lanes by client number. It is for histories in which each lane has a single client.
func (h *historyData) sortLanes() {
	client := make([]int, len(h.Lanes)) // by lane
	for n, lane := range h.Lane {
		client[lane] = h.Client[n]
	}
	moved := make([]int, len(client)) // the new index of each lane
	for lane, c := range client {
		for _, other := range client {
			if other < c {
				moved[lane]++
			}
		}
	}
	for n := range h.Lane {
		h.Lane[n] = moved[h.Lane[n]]
	}
	for lane, c := range client {
		h.Lanes[moved[lane]] = h.clientName(c)
	}
}

// clientName returns the name of the task that acts as a client, or else the client's number.
func (h *historyData) clientName(client int) string {
	return cmp.Or(h.Callers[client], fmt.Sprintf("client %d", client))
}
