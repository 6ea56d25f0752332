// Package etcd keeps a ledger in an etcd cluster, so that several gates on several machines share it.
//
// # Keys
//
// All keys begin with a prefix of the user's choice:
//
//	PREFIX/version      the token of the owner, and the number of its last commit; see below
//	PREFIX/leader       who has the lease; the key has an etcd lease, with which it disappears
//	PREFIX/records/KEY  a record
//	PREFIX/parts/KEY/N  a part of a record that is too large for one value
//	PREFIX/redo/N       a part of a commit that is too large for one transaction
//
// Every transaction compares the version and replaces it. So an owner that was replaced cannot write, and neither can
// a transaction that arrives late, after the owner has given it up and repeated it. If the cluster was restored from
// a backup, it has lost commits of the owner, who must claim and read the ledger again.
//
// # Large commits
//
// etcd accepts 128 operations and 1.5 MiB in a transaction by default. A larger commit is first written to the redo
// keys. One transaction then names these in the version: from there on the commit is in effect. After that its records
// are written, in several transactions. If its owner dies meanwhile, the next owner writes the remaining records when
// it claims the ledger.
//
// # What etcd promises
//
// A transaction that was acknowledged survives the loss of a minority of the members. A transaction that was not
// acknowledged may have taken effect, or may still do so. etcd's client does not repeat it; the gate does. A lease
// lasts at least as long as was asked for, by the clock of the member that leads the cluster, and longer when another
// member begins to lead.
//
// etcd keeps every version of a key until its history is compacted, and by default accepts no more writes at 2 GiB. The
// owner compacts it every five minutes, as Kubernetes does, for the whole cluster. It does so earlier after 64 MiB,
// because the whole state of a job is written several times a second. With authentication, etcd lets only the role root
// compact. A compaction that fails is logged.
//
//simvet:outside it talks to a real cluster
package etcd

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"github.com/windtunnel/windtunnel/core/ledger"
)

const (
	callTimeout = 3 * time.Second
	// The limits of one transaction, within the defaults of etcd.
	maxOperations = 100
	maxBytes      = 1 << 20
	// maxPart is the size of the parts of a large record or commit.
	maxPart = 512 << 10
	// A ledger is read in pages. The first page has firstPage records, and later pages have about pageBytes.
	firstPage = 64
	maxPage   = 4096
	pageBytes = 2 << 20
	// The history is compacted at these intervals, or when this much was written.
	compactInterval = 5 * time.Minute
	compactBytes    = 64 << 20
)

// Config is where a ledger is.
type Config struct {
	Endpoints      []string // "host:port" of the cluster's members
	Prefix         string   // the prefix of all keys; "" means "windtunnel"
	TLS            *tls.Config
	User, Password string
	Log            *slog.Logger // gets failures that no call returns, such as a failed compaction; nil: slog.Default
}

// Parse reads "etcd://HOST:PORT,HOST:PORT/PREFIX".
func Parse(address string) (Config, error) {
	rest, found := strings.CutPrefix(address, "etcd://")
	hosts, prefix, _ := strings.Cut(rest, "/")
	if strings.Contains(rest, "@") { // the message leaves out the address, which may hold a password
		return Config{}, errors.New("the address of a ledger must not have an @: " +
			"the user and password belong in ETCDCTL_USER and ETCDCTL_PASSWORD")
	}
	if !found || hosts == "" {
		return Config{}, fmt.Errorf("ledger %q must be etcd://HOST:PORT,HOST:PORT/PREFIX", address)
	}
	c := Config{Endpoints: strings.Split(hosts, ","), Prefix: strings.Trim(prefix, "/")}
	for _, endpoint := range c.Endpoints {
		if host, port, err := net.SplitHostPort(endpoint); err != nil || host == "" || port == "" {
			return Config{}, fmt.Errorf("ledger %q: %q must be HOST:PORT", address, endpoint)
		}
	}
	return c, nil
}

// Ledger is a ledger in etcd.
type Ledger struct {
	connections
	client *clientv3.Client
	prefix string
	log    *slog.Logger

	mu        sync.Mutex      // held during a claim, a reading or a commit
	version   version         // as this process wrote or read it last
	unsure    bool            // the outcome of the last transaction is not known
	isLarge   map[string]bool // the keys of records that are stored in parts; nil until Read
	compactAt time.Time       // when to compact the history next
	revision  int64           // the next compaction removes the history up to this revision
	written   int             // bytes since that revision

	leaseMu sync.Mutex // held during a call for the lease
	lease   clientv3.LeaseID
}

var _ ledger.Shared = (*Ledger)(nil)

// Open returns the ledger of a cluster, which need not respond yet. It fails if the cluster refuses the password.
func Open(c Config) (*Ledger, error) {
	l := &Ledger{prefix: "windtunnel/", log: cmp.Or(c.Log, slog.Default())}
	if c.Prefix != "" {
		l.prefix = c.Prefix + "/"
	}
	l.members, l.slowCalls = len(c.Endpoints), make(chan struct{}, 1)
	l.opening.Store(true)
	defer l.opening.Store(false)
	config := clientv3.Config{
		Endpoints: c.Endpoints, TLS: c.TLS, Username: c.User, Password: c.Password,
		DialTimeout: callTimeout, DialKeepAliveTime: callTimeout, DialKeepAliveTimeout: callTimeout,
		Logger: zap.NewNop(), DialOptions: []grpc.DialOption{grpc.WithChainUnaryInterceptor(l.observe)},
	}
	client, err := clientv3.New(config)
	if err != nil {
		return nil, fmt.Errorf("ledger: etcd at %s: %w", strings.Join(c.Endpoints, ", "), err)
	}
	l.client = client
	if l.members > 1 {
		go l.avoidStalled(config)
	}
	return l, nil
}

// Close closes the connections.
func (l *Ledger) Close() error { return l.client.Close() } //nolint:wrapcheck // the error needs no context

// Claim implements ledger.Ledger.
func (l *Ledger) Claim(ctx context.Context) (uint64, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for {
		current, err := l.readVersion(ctx)
		if err != nil {
			return 0, err
		}
		next := version{token: current.token + 1, redo: current.redo}
		done, err := l.transact(ctx, current, next, nil)
		if err != nil {
			return 0, err
		}
		if !done {
			continue // another process was faster
		}
		l.isLarge = nil
		if err := l.finishRedo(ctx); err != nil {
			return 0, err
		}
		return next.token, nil
	}
}

// Read implements ledger.Ledger.
func (l *Ledger) Read(ctx context.Context, f func(key string, value []byte) error) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	large, prefix, limit := map[string]bool{}, l.prefix+"records/", int64(firstPage)
	options := []clientv3.OpOption{clientv3.WithRange(clientv3.GetPrefixRangeEnd(prefix))}
	for from := prefix; ; {
		asked := time.Now()
		page, err := l.get(ctx, from, append(options, clientv3.WithLimit(limit))...)
		if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil && limit > 1 {
			limit = max(limit/4, 1) // the records are large, and the connection slow
			continue
		}
		if err != nil {
			return err
		}
		limit = nextPageSize(page, time.Since(asked))
		if from == prefix { // read all later pages at the first page's revision
			options = append(options, clientv3.WithRev(page.Header.Revision))
		}
		for _, record := range page.Kvs {
			key, value := strings.TrimPrefix(string(record.Key), prefix), record.Value
			// An empty value marks a record that is stored in parts. Any other value has one marker byte before the
			// record.
			if len(value) == 0 {
				large[key] = true
				if value, err = l.readParts(ctx, key, page.Header.Revision); err != nil {
					return err
				}
			} else {
				value = value[1:]
			}
			if err := f(key, value); err != nil {
				return err
			}
			from = string(record.Key) + "\x00"
		}
		if !page.More {
			l.isLarge = large
			return nil
		}
	}
}

// nextPageSize returns how many records to read next, given the previous page and how long it took. For each page etcd
// visits all keys that follow it, so small pages make reading the ledger quadratic, and no gate leads until it is read.
func nextPageSize(page *clientv3.GetResponse, took time.Duration) int64 {
	records, bytes := len(page.Kvs), 1
	for _, record := range page.Kvs {
		bytes += len(record.Key) + len(record.Value)
	}
	growth := 4
	if took > callTimeout/8 {
		growth = 1
	}
	return max(min(int64(growth*records), int64(records)*pageBytes/int64(bytes), maxPage), 1)
}

// readParts reads a record that is too large for one value.
func (l *Ledger) readParts(ctx context.Context, key string, revision int64) (value []byte, err error) {
	for n := 0; ; n++ {
		part, err := l.get(ctx, l.part(key, n), clientv3.WithRev(revision))
		if err != nil {
			return nil, err
		}
		if len(part.Kvs) == 0 {
			return value, nil
		}
		value = append(value, part.Kvs[0].Value...)
	}
}

// part returns the etcd key of part n of a large record.
func (l *Ledger) part(key string, n int) string {
	return fmt.Sprintf("%sparts/%s/%08x", l.prefix, key, n)
}

// Commit implements ledger.Ledger.
func (l *Ledger) Commit(ctx context.Context, token uint64, changes []ledger.Change) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if token != l.version.token {
		return ledger.ErrFenced
	}
	if l.unsure { // the last transaction may have taken effect, so read the version again
		current, err := l.readVersion(ctx)
		if err != nil {
			return err
		}
		if !current.continues(l.version) {
			return ledger.ErrFenced
		}
		l.version = current
	}
	if l.version.redo > 0 {
		if err := l.finishRedo(ctx); err != nil {
			return err
		}
	}
	if operations, fits := l.operations(changes); fits {
		return l.write(ctx, l.version.next(), operations)
	}
	return l.commitLarge(ctx, changes)
}

// errLate means that a commit must be repeated, because an earlier commit took effect late.
var errLate = errors.New("ledger: etcd: an earlier commit took effect late")

// write replaces the version and does some operations, if this process still owns the ledger.
func (l *Ledger) write(ctx context.Context, next version, operations []clientv3.Op) error {
	for {
		done, err := l.transact(ctx, l.version, next, operations)
		if done || err != nil {
			return err
		}
		// Another process owns the ledger, or an earlier transaction of this process has arrived late.
		current, err := l.readVersion(ctx)
		if err != nil {
			return err
		}
		if !current.continues(l.version) {
			return ledger.ErrFenced
		}
		expected := l.version.redo
		l.version = current
		if current.redo != expected {
			// Either an abandoned large commit has taken effect after all, or an earlier attempt has finished writing
			// its records.
			l.unsure = true
			return errLate
		}
		next.commit = max(next.commit, current.commit+1)
	}
}

// transact does some operations and replaces the version, if that is still current.
func (l *Ledger) transact(ctx context.Context, current, next version, operations []clientv3.Op) (done bool, err error) {
	key := l.prefix + "version"
	unchanged := clientv3.Compare(clientv3.Value(key), "=", current.String())
	if current == (version{}) {
		unchanged = clientv3.Compare(clientv3.CreateRevision(key), "=", 0)
	}
	l.unsure = true
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	answer, err := l.client.Txn(ctx).If(unchanged).
		Then(append([]clientv3.Op{clientv3.OpPut(key, next.String())}, operations...)...).Commit()
	if err != nil {
		return false, l.explain(err)
	}
	l.unsure = false
	if answer.Succeeded {
		l.version = next
		for i := range operations {
			l.written += len(operations[i].ValueBytes())
		}
		l.compactHistory(ctx, answer.Header.Revision)
	}
	return answer.Succeeded, nil
}

// compactHistory removes old versions of keys now and then. A failure does not fail the commit, and is only logged.
func (l *Ledger) compactHistory(ctx context.Context, revision int64) {
	now := time.Now()
	if now.Before(l.compactAt) && l.written < compactBytes {
		return
	}
	if l.revision > 0 {
		switch _, err := l.client.Compact(ctx, l.revision); {
		case err == nil, errors.Is(err, rpctypes.ErrCompacted): // etcd, or another of its users, was faster
		default:
			l.log.Warn("the history of etcd is not compacted, and etcd refuses writes once it is full: give the "+
				"gate's user the role root, or start etcd with --auto-compaction-retention=5m", "error", l.explain(err))
		}
	}
	l.compactAt, l.revision, l.written = now.Add(compactInterval), revision, 0
}

func (l *Ledger) get(ctx context.Context, key string, options ...clientv3.OpOption) (*clientv3.GetResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	answer, err := l.client.Get(ctx, key, options...)
	return answer, l.explain(err)
}

func (l *Ledger) readVersion(ctx context.Context) (v version, err error) {
	answer, err := l.get(ctx, l.prefix+"version")
	if err != nil || len(answer.Kvs) == 0 {
		return v, err
	}
	return parseVersion(string(answer.Kvs[0].Value))
}

// Lease implements ledger.Shared.
func (l *Ledger) Lease(
	ctx context.Context, c ledger.Candidate, length time.Duration,
) (holder ledger.Candidate, err error) {
	l.leaseMu.Lock()
	defer l.leaseMu.Unlock()
	key, name := l.prefix+"leader", fmt.Sprintf("%016x %s", c.ID, c.Address)
	for {
		answer, err := l.get(ctx, key)
		if err != nil {
			return holder, err
		}
		if len(answer.Kvs) > 0 && string(answer.Kvs[0].Value) != name {
			_, err := fmt.Sscanf(string(answer.Kvs[0].Value), "%x %s", &holder.ID, &holder.Address)
			if err != nil {
				return holder, fmt.Errorf("ledger: etcd: key %s has %q", key, answer.Kvs[0].Value)
			}
			return holder, nil
		}
		if len(answer.Kvs) > 0 {
			// Take the lease's ID from the key, because the response in takeLease may have been lost.
			l.lease = clientv3.LeaseID(answer.Kvs[0].Lease)
			// A member without a leader refuses the keep-alive, and the client asks the next member.
			_, err := l.client.KeepAliveOnce(clientv3.WithRequireLeader(ctx), l.lease)
			if !errors.Is(err, rpctypes.ErrLeaseNotFound) {
				return c, l.explain(err)
			}
			continue // the lease has just expired
		}
		if err := l.takeLease(ctx, key, name, length); err != nil {
			return holder, err
		}
	}
}

// takeLease writes the name of the leader to key, unless there is a leader already.
func (l *Ledger) takeLease(ctx context.Context, key, name string, length time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	granted, err := l.client.Grant(ctx, int64((length+time.Second-1)/time.Second))
	if err != nil {
		return l.explain(err)
	}
	answer, err := l.client.Txn(ctx).If(clientv3.Compare(clientv3.CreateRevision(key), "=", 0)).
		Then(clientv3.OpPut(key, name, clientv3.WithLease(granted.ID))).Commit()
	if err == nil && answer.Succeeded {
		l.lease = granted.ID
		return nil
	}
	if err == nil {
		_, _ = l.client.Revoke(ctx, granted.ID) // if this fails, the unused lease expires
	}
	return l.explain(err)
}

// Release implements ledger.Shared.
func (l *Ledger) Release(ctx context.Context, _ ledger.Candidate) error {
	l.leaseMu.Lock()
	defer l.leaseMu.Unlock()
	if l.lease == 0 {
		return nil
	}
	_, err := l.client.Revoke(ctx, l.lease)
	l.lease = 0
	if errors.Is(err, rpctypes.ErrLeaseNotFound) {
		return nil
	}
	return l.explain(err)
}
