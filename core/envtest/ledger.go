package envtest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core/ledger"
)

// CheckLedger checks what every ledger promises. The first call of open must return an empty ledger. Each further call
// must reopen that ledger, as a new process would.
func CheckLedger(open func() (ledger.Ledger, error)) error {
	for _, check := range []struct {
		name string
		run  func(*ledgerChecks) error
	}{
		{"a new owner has a greater token, and fences the old one", (*ledgerChecks).fences},
		{"a commit is there after the next start", (*ledgerChecks).keeps},
		{"records are read in order, without the deleted ones", (*ledgerChecks).reads},
		{"the error of a reader ends the reading", (*ledgerChecks).stops},
		{"a commit may be large", (*ledgerChecks).large},
	} {
		if err := check.run(&ledgerChecks{open: open, ctx: context.Background()}); err != nil {
			return fmt.Errorf("%s: %w", check.name, err)
		}
	}
	return nil
}

// CheckShared checks what every ledger for several processes promises, besides CheckLedger. open returns the same
// ledger at each call, as another process would open it. sleep waits.
func CheckShared(open func() (ledger.Shared, error), sleep func(time.Duration)) error {
	const length = 4 * time.Second // a busy machine may take long between two calls
	ctx := context.Background()
	a, errA := open()
	b, errB := open()
	if err := errors.Join(errA, errB); err != nil {
		return err
	}
	first, second := ledger.Candidate{ID: 1, Address: "a"}, ledger.Candidate{ID: 2, Address: "b"}
	lease := func(l ledger.Shared, by, want ledger.Candidate, when string) error {
		holder, err := l.Lease(ctx, by, length)
		if err != nil || holder != want {
			return fmt.Errorf("%s: %v has the lease, expected %v, error %w", when, holder, want, err)
		}
		return nil
	}
	err := errors.Join(
		lease(a, first, first, "the first one to ask gets it"),
		lease(b, second, first, "the second one does not"),
	)
	sleep(length / 2)
	err = errors.Join(err, lease(a, first, first, "a renewal"), lease(b, second, first, "after a renewal"))
	err = errors.Join(err, b.Release(ctx, second), lease(b, second, first, "after another one's release"))
	err = errors.Join(err, a.Release(ctx, first), lease(b, second, second, "after its release"))
	for range 20 { // the lease may expire late
		sleep(length)
		if holder, leaseErr := a.Lease(ctx, first, length); leaseErr == nil && holder == first {
			return errors.Join(err, lease(b, second, first, "after the end"))
		}
	}
	return errors.Join(err, errors.New("a lease that is not renewed does not end"))
}

// ledgerChecks has a method for each check of CheckLedger. The checks run in order, and each finds the records that the
// previous check has left.
type ledgerChecks struct {
	open func() (ledger.Ledger, error)
	ctx  context.Context
}

// claim reopens the ledger and becomes its owner. It returns the owner's fencing token.
func (c *ledgerChecks) claim() (ledger.Ledger, uint64, error) {
	l, err := c.open()
	if err != nil {
		return nil, 0, err
	}
	token, err := l.Claim(c.ctx)
	return l, token, err
}

func (c *ledgerChecks) fences() error {
	l, first, err := c.claim()
	if err != nil {
		return err
	}
	second, err := l.Claim(c.ctx)
	if err != nil || second <= first {
		return fmt.Errorf("token %d after %d, error %w", second, first, err)
	}
	change := []ledger.Change{{Key: "fenced", Value: []byte("x")}}
	if err := l.Commit(c.ctx, first, change); !errors.Is(err, ledger.ErrFenced) {
		return fmt.Errorf("commit with an old token: error %w", err)
	}
	return c.expect(l, map[string]string{})
}

func (c *ledgerChecks) keeps() error {
	l, token, err := c.claim()
	if err != nil {
		return err
	}
	big := bytes.Repeat([]byte("0123456789abcdef"), 1<<14)
	err = l.Commit(c.ctx, token, []ledger.Change{{Key: "a", Value: []byte("1")}, {Key: "big", Value: big}})
	if err != nil {
		return err
	}
	again, next, err := c.claim()
	if err != nil || next <= token {
		return fmt.Errorf("token %d after %d, error %w", next, token, err)
	}
	return c.expect(again, map[string]string{"a": "1", "big": string(big)})
}

func (c *ledgerChecks) reads() error {
	l, token, err := c.claim()
	if err != nil {
		return err
	}
	changes := []ledger.Change{
		{Key: "b", Value: []byte("2")}, {Key: "a", Delete: true}, {Key: "big", Delete: true},
		{Key: "none", Delete: true}, {Key: "b/c", Value: []byte("3")}, {Key: "b", Value: []byte("4")},
	}
	for range 2 { // a repeated commit has no further effect
		if err := l.Commit(c.ctx, token, changes); err != nil {
			return err
		}
	}
	return c.expect(l, map[string]string{"b": "4", "b/c": "3"})
}

func (c *ledgerChecks) stops() error {
	l, _, err := c.claim()
	if err != nil {
		return err
	}
	wanted, calls := errors.New("enough"), 0
	err = l.Read(c.ctx, func(string, []byte) error {
		calls++
		return wanted
	})
	if !errors.Is(err, wanted) || calls != 1 {
		return fmt.Errorf("%d calls, error %w", calls, err)
	}
	return nil
}

// large commits more records, and a larger record, than some databases accept in one transaction.
func (c *ledgerChecks) large() error {
	l, token, err := c.claim()
	if err != nil {
		return err
	}
	want := map[string]string{"b": "4", "b/c": "3", "large": strings.Repeat("0123456789abcdef", 1<<17)}
	changes := []ledger.Change{{Key: "large", Value: []byte(want["large"])}}
	for n := range 300 {
		key := fmt.Sprintf("many/%03d", n)
		want[key] = key
		changes = append(changes, ledger.Change{Key: key, Value: []byte(key)})
	}
	if err := l.Commit(c.ctx, token, changes); err != nil {
		return err
	}
	if err := c.expect(l, want); err != nil {
		return err
	}
	if l, token, err = c.claim(); err != nil {
		return err
	}
	for i := range changes {
		changes[i] = ledger.Change{Key: changes[i].Key, Delete: true}
	}
	changes[0] = ledger.Change{Key: "large", Value: []byte("small")}
	if err := l.Commit(c.ctx, token, changes); err != nil {
		return err
	}
	return c.expect(l, map[string]string{"b": "4", "b/c": "3", "large": "small"})
}

// expect checks that the ledger has exactly these records, and reads them in order.
func (c *ledgerChecks) expect(l ledger.Ledger, want map[string]string) error {
	last, n := "", 0
	err := l.Read(c.ctx, func(key string, value []byte) error {
		if wanted, known := want[key]; !known || wanted != string(value) || key <= last {
			return fmt.Errorf("record %q of %d bytes after %q is not expected", key, len(value), last)
		}
		last, n = key, n+1
		return nil
	})
	if err == nil && n != len(want) {
		return fmt.Errorf("%d records, expected %d", n, len(want))
	}
	return err
}
