package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

// Each scenario runs against its bug, and against the correct service.
func TestBugLostUpdate(t *testing.T)      { deposits(t, "lost-update") }
func TestFixedLostUpdate(t *testing.T)    { deposits(t, "") }
func TestBugWriteSkew(t *testing.T)       { clerks(t, "write-skew") }
func TestFixedWriteSkew(t *testing.T)     { clerks(t, "") }
func TestBugDeadlock(t *testing.T)        { transfers(t, "deadlock") }
func TestFixedDeadlock(t *testing.T)      { transfers(t, "") }
func TestBugExhaustedPool(t *testing.T)   { audits(t, "exhausted-pool") }
func TestFixedExhaustedPool(t *testing.T) { audits(t, "") }
func TestBugDoubleCharge(t *testing.T)    { charges(t, "double-charge") }
func TestFixedDoubleCharge(t *testing.T)  { charges(t, "") }
func TestBugNoOutbox(t *testing.T)        { warehouse(t, "no-outbox") }
func TestFixedNoOutbox(t *testing.T)      { warehouse(t, "") }
func TestBugAsyncCommit(t *testing.T)     { orders(t, "async-commit") }
func TestFixedAsyncCommit(t *testing.T)   { orders(t, "") }
func TestBugStaleCache(t *testing.T)      { prices(t, "stale-cache") }
func TestFixedStaleCache(t *testing.T)    { prices(t, "") }
func TestBugExpiredLease(t *testing.T)    { invoices(t, "expired-lease") }
func TestFixedExpiredLease(t *testing.T)  { invoices(t, "") }

const testData = `INSERT INTO accounts VALUES ('ann', 100), ('bob', 100);
	INSERT INTO clerks VALUES ('ann', true), ('bob', true);
	INSERT INTO items (name, price) SELECT 'tea' || n, 'old' FROM generate_series(0, 7) n`

var schema = []cluster.PostgresOption{cluster.Migrations("migrations/*.sql"), cluster.SQL(testData)}

// startShop starts the database, and the service on the nodes app1 and app2.
func startShop(c *cluster.Cluster, bug string, args ...string) *cluster.Postgres {
	return startApps(c, c.Postgres("db", schema...), bug, args...)
}

func startApps(c *cluster.Cluster, db *cluster.Postgres, bug string, args ...string) *cluster.Postgres {
	for _, name := range []string{"app1", "app2"} {
		c.Start(name, ".", append(args, "-db="+db.URL(), "-bug="+bug)...).WaitForPort(8080)
	}
	return db
}

// post returns a request to app1 for an even client, and to app2 for an odd one.
func post(client int, path string) cluster.Request {
	return cluster.HTTP("POST", fmt.Sprintf("http://app%d:8080/%s", 1+client%2, path), "")
}

// concurrently runs count clients, each of which begins within the given time.
func concurrently(count int, within time.Duration, client func(i int)) {
	var all sync.WaitGroup
	for i := range count {
		all.Go(func() {
			time.Sleep(rand.N(within))
			client(i)
		})
	}
	all.Wait()
}

func must(t *testing.T, request cluster.Request) {
	t.Helper()
	if _, err := request.Send(); err != nil {
		t.Errorf("%s: %v", request.Name, err)
	}
}

func deposits(t *testing.T, bug string, options ...cluster.PostgresOption) {
	c := cluster.New(t)
	db := startApps(c, c.Postgres("db", slices.Concat(schema, options)...), bug)
	concurrently(2, 20*time.Millisecond, func(i int) { must(t, post(i, "deposit?account=ann")) })
	if balance := db.Query("SELECT max(balance) FROM accounts")[0][0]; balance != "120" {
		t.Fatalf("100 and two deposits of 10 are %s", balance)
	}
}

func clerks(t *testing.T, bug string) {
	db := startShop(cluster.New(t), bug)
	concurrently(2, 20*time.Millisecond, func(i int) { must(t, post(i, "leave?clerk="+[]string{"ann", "bob"}[i])) })
	if len(db.Query("SELECT name FROM clerks WHERE present")) == 0 {
		t.Fatal("all clerks have left")
	}
}

func transfers(t *testing.T, bug string) {
	startShop(cluster.New(t), bug)
	concurrently(2, 10*time.Millisecond, func(i int) {
		must(t, post(i, []string{"transfer?from=ann&to=bob", "transfer?from=bob&to=ann"}[i]))
	})
}

func audits(t *testing.T, bug string) {
	startShop(cluster.New(t), bug)
	concurrently(4, 20*time.Millisecond, func(int) { must(t, post(0, "audit?account=ann")) })
}

func charges(t *testing.T, bug string) {
	c := cluster.New(t)
	db := startShop(c, bug)
	c.Disturb(cluster.Cuts) // injects faults that break connections, until Calm ends all faults
	for n := range 3 {
		post(n, fmt.Sprint("charge?order=order", n)).Send() // it may fail, but not charge twice
	}
	c.Calm()
	if twice := db.Query("SELECT order_name FROM charges GROUP BY 1 HAVING count(*) > 1"); len(twice) > 0 {
		t.Fatalf("%s was charged twice", twice[0][0])
	}
}

func warehouse(t *testing.T, bug string) {
	c := cluster.New(t)
	cache := c.Redis("cache", "--appendonly", "yes", "--appendfsync", "always")
	db := startShop(c, bug, "-cache="+cache.Address(), fmt.Sprint("-relay=", bug == ""))
	c.Disturb(cluster.Crashes)
	concurrently(2, 10*time.Millisecond, func(i int) {
		for n := range 5 {
			post(i, fmt.Sprintf("order?order=order%d-%d", i, n)).Send()
		}
	})
	c.Calm()
	queue := redis.NewClient(&redis.Options{Addr: cache.Address()})
	defer queue.Close()
	time.Sleep(time.Second) // lets requests finish whose clients have given up
	stored := db.Query("SELECT name FROM orders")
	c.Eventually("the warehouse hears of each order", 10*time.Second, func() error {
		published, err := queue.LRange(t.Context(), "warehouse", 0, -1).Result()
		for _, order := range stored {
			if err == nil && !slices.Contains(published, order[0]) {
				return fmt.Errorf("%s is not published", order[0])
			}
		}
		return err
	})
}

func orders(t *testing.T, bug string) {
	c := cluster.New(t)
	db := startShop(c, bug)
	c.DisturbNodes([]*cluster.Node{db.Node}, cluster.PowerCuts)
	var confirmed []string
	for n := range 5 {
		if _, err := post(0, fmt.Sprint("order?order=order", n)).Send(); err == nil {
			confirmed = append(confirmed, fmt.Sprint("order", n))
		}
	}
	c.Calm()
	stored := slices.Concat(db.Query("SELECT name FROM orders")...)
	for _, order := range confirmed {
		if !slices.Contains(stored, order) {
			t.Fatalf("%s was confirmed and is lost", order)
		}
	}
}

func prices(t *testing.T, bug string) {
	c := cluster.New(t)
	startShop(c, bug, "-cache="+c.Redis("cache").Address())
	c.Disturb(cluster.SlowLinks)
	for n := range 8 {
		item := fmt.Sprint("tea", n)
		var reader sync.WaitGroup
		reader.Go(func() { post(n, "price?item="+item).Send() })
		time.Sleep(3*time.Millisecond + rand.N(10*time.Millisecond))
		_, err := post(n+1, "reprice?price=new&item="+item).Send()
		reader.Wait()
		if price, _ := post(n, "price?item="+item).Send(); err == nil && strings.HasSuffix(price, "old") {
			t.Fatalf("%s has a new price, and the shop shows the old one", item)
		}
	}
}

func invoices(t *testing.T, bug string) {
	c := cluster.New(t)
	startShop(c, bug, "-cache="+c.Redis("cache").Address())
	c.Disturb(cluster.Pauses, cluster.SlowLinks)
	var given sync.Map
	concurrently(2, 10*time.Millisecond, func(i int) {
		for range 3 {
			time.Sleep(rand.N(100 * time.Millisecond))
			response, err := post(i, "invoice").Send()
			if _, twice := given.LoadOrStore(response, true); twice && err == nil {
				t.Errorf("two invoices have the number %s", strings.TrimPrefix(response, "200 "))
			}
		}
	})
}
