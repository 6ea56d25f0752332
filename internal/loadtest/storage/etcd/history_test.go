package etcd

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/windtunnel/windtunnel/core/ledger"
)

// simulated is a fake etcd client with as much behavior as these tests need. It accepts every transaction.
type simulated struct {
	clientv3.KV
	records  []string // the records that Get returns, in order
	maxPage  int64    // a request for a larger page times out
	pages    int      // the number of pages that Get has returned
	revision int64
	history  map[int64]int // bytes by revision
	refusal  error         // the error that Compact returns
}

func (s *simulated) open() *Ledger {
	client := clientv3.NewCtxClient(context.Background())
	client.KV = s
	return &Ledger{client: client, prefix: "p/", version: version{token: 1}, isLarge: map[string]bool{}}
}

func (s *simulated) Get(_ context.Context, key string, options ...clientv3.OpOption) (*clientv3.GetResponse, error) {
	limit := clientv3.OpGet(key, options...).Limit()
	if limit > s.maxPage {
		return nil, context.DeadlineExceeded
	}
	s.pages++
	page := &clientv3.GetResponse{Header: &pb.ResponseHeader{Revision: 1}}
	for _, record := range s.records {
		page.More = int64(len(page.Kvs)) == limit
		if page.More {
			break
		}
		if record >= key {
			page.Kvs = append(page.Kvs, &mvccpb.KeyValue{Key: []byte(record), Value: []byte("\x00")})
		}
	}
	return page, nil
}

func (s *simulated) Compact(
	_ context.Context, revision int64, _ ...clientv3.CompactOption,
) (*clientv3.CompactResponse, error) {
	if s.refusal != nil {
		return nil, s.refusal
	}
	for old := range s.history {
		if old < revision {
			delete(s.history, old)
		}
	}
	return &clientv3.CompactResponse{}, nil
}

func (s *simulated) size() (sum int) {
	for _, bytes := range s.history {
		sum += bytes
	}
	return sum
}

// transaction is a transaction of the simulated etcd.
type transaction struct {
	clientv3.Txn
	s *simulated
}

func (s *simulated) Txn(context.Context) clientv3.Txn { return transaction{s: s} }

func (t transaction) If(...clientv3.Cmp) clientv3.Txn { return t }

func (t transaction) Then(operations ...clientv3.Op) clientv3.Txn {
	t.s.revision++
	for _, o := range operations {
		t.s.history[t.s.revision] += len(o.ValueBytes())
	}
	return t
}

func (t transaction) Commit() (*clientv3.TxnResponse, error) {
	return &clientv3.TxnResponse{Succeeded: true, Header: &pb.ResponseHeader{Revision: t.s.revision}}, nil
}

func TestTheHistoryOfKeysIsBounded(t *testing.T) {
	s := &simulated{history: map[int64]int{}}
	l := s.open()
	changes := []ledger.Change{{Key: "state", Value: make([]byte, maxBytes-1<<10)}}
	for range 150 {
		require.NoError(t, l.Commit(t.Context(), 1, changes))
		require.LessOrEqual(t, s.size(), 2*compactBytes+2*maxBytes)
	}
}

func TestAFailedCompactionIsLogged(t *testing.T) {
	for refusal, logged := range map[error]bool{rpctypes.ErrPermissionDenied: true, rpctypes.ErrCompacted: false} {
		var log strings.Builder
		l := (&simulated{history: map[int64]int{}, refusal: refusal}).open()
		l.log = slog.New(slog.NewTextHandler(&log, nil))
		for range 2 {
			l.compactAt = time.Time{}
			require.NoError(t, l.Commit(t.Context(), 1, []ledger.Change{{Key: "state"}}))
		}
		require.Equal(t, logged, strings.Contains(log.String(), "not compacted"), refusal)
		require.Equal(t, logged, strings.Contains(log.String(), refusal.Error()), refusal)
	}
}

func TestLargeRecordsAreReadOverASlowConnection(t *testing.T) {
	s := &simulated{maxPage: 5}
	for _, key := range []string{"a", "b", "c", "d", "e", "f", "g"} {
		s.records = append(s.records, "p/records/"+key)
	}
	read := ""
	require.NoError(t, s.open().Read(t.Context(), func(key string, _ []byte) error {
		read += key
		return nil
	}))
	require.Equal(t, "abcdefg", read)
	s.maxPage = 0
	require.ErrorIs(t, s.open().Read(t.Context(), nil), context.DeadlineExceeded)
}

func TestManyRecordsAreReadInFewPages(t *testing.T) {
	s := &simulated{maxPage: maxPage}
	for n := range 20_000 {
		s.records = append(s.records, fmt.Sprintf("p/records/%05d", n))
	}
	read := 0
	require.NoError(t, s.open().Read(t.Context(), func(string, []byte) error {
		read++
		return nil
	}))
	require.Equal(t, len(s.records), read)
	require.Less(t, s.pages, 20)
}

func TestAPageIsBoundedInBytesAndTime(t *testing.T) {
	page := func(records, bytes int) *clientv3.GetResponse {
		p := &clientv3.GetResponse{}
		for range records {
			p.Kvs = append(p.Kvs, &mvccpb.KeyValue{Value: make([]byte, bytes)})
		}
		return p
	}
	require.EqualValues(t, 256, nextPageSize(page(64, 100), 0))
	require.EqualValues(t, 64, nextPageSize(page(64, 100), time.Second))
	require.EqualValues(t, 20, nextPageSize(page(64, 100<<10), 0))
	require.EqualValues(t, 1, nextPageSize(page(1, 3<<20), 0))
}
