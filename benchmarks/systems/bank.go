package systems

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
)

const (
	shards, tellers, customers = 3, 2, 8
	openingBalance             = 1_000_000
)

type (
	transferID struct{ Client, Sequence int }
	account    struct{ Owner, Number int }
	transfer   struct {
		ID       transferID
		From, To account
		Amount   int64
		Note     string
	}
	change struct {
		ID      transferID
		Account account
		Amount  int64
	}
	decision struct {
		ID      transferID
		Account account
		Commit  bool
	}
	balance struct {
		Amount  int64
		Changes uint64
	}
)

const (
	transferMethod rpc.Method[transfer, struct{}] = "bank.transfer"
	prepareMethod  rpc.Method[change, struct{}]   = "shard.prepare"
	decideMethod   rpc.Method[decision, struct{}] = "shard.decide"
	balanceMethod  rpc.Method[account, balance]   = "shard.balance"
)

// bank returns a system with many small calls of plain structs. Tellers move money between the accounts of shards, by a
// two-phase commit. After every fourth transfer, a client checks its balance.
func bank() System {
	s := System{Name: "bank", clients: customers, pause: 100 * time.Millisecond, connect: connectCustomer}
	for i := range shards {
		s.servers = append(s.servers, server{fmt.Sprint("shard", i), serveShard})
	}
	for i := range tellers {
		s.servers = append(s.servers, server{fmt.Sprint("teller", i), serveTeller})
	}
	return s
}

var shardAddresses = [shards]core.Address{addressOf("shard", 0), addressOf("shard", 1), addressOf("shard", 2)}

func (a account) shard() core.Address { return shardAddresses[(a.Owner+a.Number)%shards] }

func connectCustomer(_ core.Env, node *rpc.Node, client int) func(context.Context, int) error {
	teller, own, left := addressOf("teller", client%tellers), account{Owner: client}, int64(openingBalance)
	return func(ctx context.Context, i int) error {
		t := transfer{transferID{client, i}, own, account{client, 1 + i%2}, int64(10 + i), "the rent"}
		if _, err := transferMethod.Call(ctx, node, teller, t); err != nil {
			return err
		}
		if left -= t.Amount; i%4 != 3 {
			return nil
		}
		got, err := balanceMethod.Call(ctx, node, own.shard(), own)
		if err == nil && got.Amount != left {
			err = fmt.Errorf("the balance is %d, want %d", got.Amount, left)
		}
		return err
	}
}

func serveTeller(env core.Env, _ core.Disk) error {
	return serveCalls(env, func(node *rpc.Node) {
		transferMethod.Handle(node, func(ctx context.Context, _ core.Address, t transfer) (struct{}, error) {
			changes := []change{{t.ID, t.From, -t.Amount}, {t.ID, t.To, t.Amount}}
			votes := core.NewGroup(env, ctx)
			for _, c := range changes {
				votes.Go("prepare", func(ctx context.Context) error {
					_, err := prepareMethod.Call(ctx, node, c.Account.shard(), c)
					return err
				})
			}
			err := votes.Wait()
			commit := err == nil
			for _, c := range changes {
				_, failed := decideMethod.Call(ctx, node, c.Account.shard(), decision{t.ID, c.Account, commit})
				err = errors.Join(err, failed)
			}
			return struct{}{}, err
		})
	})
}

func serveShard(env core.Env, _ core.Disk) error {
	lock, balances, prepared := env.NewLocker(), map[account]balance{}, map[account]change{}
	balanceOf := func(a account) balance {
		b, found := balances[a]
		if !found {
			b.Amount = openingBalance
		}
		return b
	}
	return serveCalls(env, func(node *rpc.Node) {
		prepareMethod.Handle(node, func(_ context.Context, _ core.Address, c change) (struct{}, error) {
			lock.Lock()
			defer lock.Unlock()
			if _, isLocked := prepared[c.Account]; isLocked || balanceOf(c.Account).Amount+c.Amount < 0 {
				return struct{}{}, rpc.Busy
			}
			prepared[c.Account] = c
			return struct{}{}, nil
		})
		decideMethod.Handle(node, func(_ context.Context, _ core.Address, d decision) (struct{}, error) {
			lock.Lock()
			defer lock.Unlock()
			if c, found := prepared[d.Account]; found && c.ID == d.ID {
				delete(prepared, d.Account)
				if b := balanceOf(d.Account); d.Commit {
					balances[d.Account] = balance{b.Amount + c.Amount, b.Changes + 1}
				}
			}
			return struct{}{}, nil
		})
		balanceMethod.Handle(node, func(_ context.Context, _ core.Address, a account) (balance, error) {
			lock.Lock()
			defer lock.Unlock()
			return balanceOf(a), nil
		})
	})
}
