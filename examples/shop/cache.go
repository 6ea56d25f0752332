package main

import (
	"context"
	"crypto/rand"
	"errors"
	"net/url"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"
)

// cacheIfNewer caches a price unless the cache has the same or a later version.
var cacheIfNewer = redis.NewScript(`if tonumber(redis.call('HGET', KEYS[1], 'version') or 0) < tonumber(ARGV[2]) then
	redis.call('HSET', KEYS[1], 'price', ARGV[1], 'version', ARGV[2]) end return 0`)

// price returns the price of an item, from the cache if it is there.
func (s shop) price(ctx context.Context, form url.Values) (string, error) {
	item, version := form.Get("item"), 0
	price, err := s.cache.HGet(ctx, item, "price").Result()
	if !errors.Is(err, redis.Nil) {
		return price, err
	}
	err = s.db.QueryRow(ctx, "SELECT price, version FROM items WHERE name = $1", item).Scan(&price, &version)
	switch {
	case err != nil:
		return "", err
	case s.bug == "stale-cache":
		return price, s.cache.HSet(ctx, item, "price", price).Err()
	}
	return price, cacheIfNewer.Run(ctx, s.cache, []string{item}, price, version).Err()
}

// reprice changes the price of an item.
func (s shop) reprice(ctx context.Context, form url.Values) (string, error) {
	item, price, version := form.Get("item"), form.Get("price"), 0
	const update = "UPDATE items SET price = $1, version = version + 1 WHERE name = $2 RETURNING version"
	switch err := s.db.QueryRow(ctx, update, price, item).Scan(&version); {
	case err != nil:
		return "", err
	case s.bug == "stale-cache":
		return "", s.cache.Del(ctx, item).Err()
	}
	return "", cacheIfNewer.Run(ctx, s.cache, []string{item}, price, version).Err()
}

var unlock = redis.NewScript(`if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('DEL', KEYS[1]) end return 0`)

// invoice returns the next invoice number. It holds a lease in Redis, which may expire, so the update also checks that
// nobody else has taken a number meanwhile.
func (s shop) invoice(ctx context.Context, _ url.Values) (string, error) {
	owner := rand.Text()[:8]
	for {
		locked, err := s.cache.SetNX(ctx, "lock", owner, 500*time.Millisecond).Result()
		if err != nil {
			return "", err
		}
		if locked {
			break
		}
		time.Sleep(200 * time.Millisecond)
	}
	defer unlock.Run(ctx, s.cache, []string{"lock"}, owner)
	var latest int
	if err := s.db.QueryRow(ctx, "SELECT latest FROM invoices").Scan(&latest); err != nil {
		return "", err
	}
	update := "UPDATE invoices SET latest = $1 WHERE latest = $1 - 1"
	if s.bug == "expired-lease" {
		update = "UPDATE invoices SET latest = $1"
	}
	done, err := s.db.Exec(ctx, update, latest+1)
	if err == nil && done.RowsAffected() == 0 {
		err = errors.New("the lease has expired")
	}
	return strconv.Itoa(latest + 1), err
}
