package etcd

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// slowCall is how long a call to etcd may take before the members of the etcd cluster are checked, and how long each
// member then has to respond.
const slowCall = time.Second

// avoidStalled keeps calls away from members that accept calls but do not respond. It runs until the client is closed.
// A member whose disk hangs stays connected and still has a leader, so etcd's client would keep sending it a share of
// the calls.
func (l *Ledger) avoidStalled(config clientv3.Config) {
	ctx, all := l.client.Ctx(), config.Endpoints
	for used := all; ; {
		var again <-chan time.Time
		if len(used) < len(all) {
			again = time.After(5 * slowCall)
		}
		select {
		case <-ctx.Done():
			return
		case <-l.slowCalls:
		case <-again:
		}
		next := l.responding(ctx, config)
		if len(next) == 0 { // the cluster has no majority or no leader, and any member may be the first to return
			next = all
		}
		if !slices.Equal(next, used) && ctx.Err() == nil {
			l.log.Info("the members of etcd in use have changed", "members", strings.Join(next, ","))
			l.client.SetEndpoints(next...)
			used = next
		}
	}
}

// responding returns the members that respond to a linearizable read, which a member can do only after applying all
// that the cluster has committed. The read is not authenticated, because logging in is a write. etcd refuses it only
// after the same wait, so a refusal counts as a response.
func (l *Ledger) responding(ctx context.Context, config clientv3.Config) []string {
	members := slices.Clone(config.Endpoints)
	var probes sync.WaitGroup
	for i, member := range members {
		probes.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, slowCall)
			defer cancel()
			probe, err := clientv3.New(clientv3.Config{
				Endpoints: []string{member}, TLS: config.TLS, Logger: config.Logger, Context: ctx, MaxUnaryRetries: 1,
			})
			if err == nil {
				_, _ = probe.Get(ctx, l.prefix+"version")
				defer func() { _ = probe.Close() }()
			}
			if err != nil || ctx.Err() != nil {
				members[i] = ""
			}
		})
	}
	probes.Wait()
	return slices.DeleteFunc(members, func(member string) bool { return member == "" })
}

// reportSlow requests a check of the members, unless a request is already pending.
func (c *connections) reportSlow() {
	select {
	case c.slowCalls <- struct{}{}:
	default:
	}
}
