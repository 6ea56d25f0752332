// Package attribution finds out which request of a group has caused each statement of an unmodified service.
//
// It has two kinds of evidence. Most servers give a request a goroutine or a thread, which also writes the response.
// And computing takes no virtual time, so what a service sends at the moment of an arrival follows from that arrival.
// A statement whose evidence leads to no request, or to several, gets none.
//
// Only reports use the result, and collecting the evidence does not change a run.
//
//simvet:outside it is a part of the host of other processes
package attribution

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// maxMessages bounds the memory of a Log. In a run with more messages, no statement is attributed to a request.
const maxMessages = 1 << 20

// Log has what the nodes of one run have sent and received. The zero value is empty.
type Log struct{ transfers []nodes.Transfer }

// Note records a transfer. It is meant for nodes.Service.Observe.
func (l *Log) Note(t nodes.Transfer) {
	if (isMessage(t) || t.Node == nodes.TestName) && len(l.transfers) < maxMessages {
		l.transfers = append(l.transfers, t)
	}
}

func isMessage(t nodes.Transfer) bool {
	return t.Kind == shm.FrameData || t.Kind == shm.FrameDial && t.Sent || t.Kind == shm.FrameAccepted && !t.Sent
}

// Apply sets Segment.Request in the traffic of the guests (the database servers) of a run. driver is the log of the
// test that sends the requests, with a records.Request for each request.
func (l *Log) Apply(driver records.Log, guests []overlay.Guest) {
	if len(l.transfers) == maxMessages {
		return
	}
	sent := map[uint64][]message{} // by connection
	for _, messages := range l.messagesOfInstances(driver) {
		attribute(messages)
		for _, m := range messages {
			if m.Sent && m.Kind == shm.FrameData {
				sent[m.Conn] = append(sent[m.Conn], m)
			}
		}
	}
	for _, g := range guests {
		for i, s := range g.Traffic {
			g.Traffic[i].Request = requestOf(s, sent)
		}
	}
}

// requestOf removes the message that has arrived as the segment s from sent, and returns its request. It returns 0 for
// a reply, and for a segment that the host has injected.
func requestOf(s overlay.Segment, sent map[uint64][]message) int {
	queue := sent[s.Conn]
	if s.Reply || len(queue) == 0 || queue[0].At >= s.At {
		return 0
	}
	sent[s.Conn] = queue[1:]
	return queue[0].request
}

// messagesOfInstances returns the messages of each node from its first request on, by time.
func (l *Log) messagesOfInstances(driver records.Log) map[string][]message {
	byGoroutine, byConn, all := map[uint64]int{}, map[uint64]int{}, map[string][]message{}
	for _, e := range driver.All(records.Request) {
		byGoroutine[e.Goroutine], _ = strconv.Atoi(e.Name) // The driver writes only valid numbers.
	}
	// Attribute whole connections: the HTTP client dials, and writes a large body, in other goroutines.
	for _, t := range l.transfers {
		if t.Node == nodes.TestName && t.Sent && t.Database.Kind == "" {
			byConn[t.Conn] = cmp.Or(byConn[t.Conn], byGoroutine[t.Thread])
		}
	}
	for _, t := range l.transfers {
		if request, isHTTP := byConn[t.Conn]; t.Node != nodes.TestName && (request > 0 || all[t.Node] != nil) {
			all[t.Node] = append(all[t.Node], message{t, isHTTP, request})
		}
	}
	// The host notes all arrivals of a time window before the sends of that window, so sort by time.
	for _, messages := range all {
		slices.SortStableFunc(messages, func(a, b message) int { return cmp.Compare(a.At, b.At) })
	}
	return all
}
