package manual_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// redisService is the end of a command line of windtunnel races, for a service that keeps its data only in Redis.
//
// In these tests, newSQLiteService takes the name of the handler that the journey calls. Its methods search, races and
// run each run windtunnel, and take the expected exit code first. allOrders is what a complete search prints.
const redisService = " --with=redis -- /usr/bin/python3 only_redis.py"

func TestRacesFindsALostUpdateInAServiceWithOnlyRedis(t *testing.T) {
	need.Redis(t)
	s := newSQLiteService(t, "deposit")
	printed := s.search(1, redisService)
	assert.Contains(t, printed, "SET balance 10")
	replay := regexp.MustCompile("windtunnel (test --replay.*)").FindStringSubmatch(printed)
	require.NotNil(t, replay, printed)
	assert.Contains(t, s.run(1, strings.Fields(replay[1])...), "identical")
	assert.Contains(t, newSQLiteService(t, "add").search(0, "--instances=2"+redisService), allOrders)
}

func TestRacesWithOnlyRedisRefusesWhatItWouldNotCompare(t *testing.T) {
	need.Full(t)
	need.Redis(t)
	printed := newSQLiteService(t, "cache").races(2, "app.db wal 5", "--with=redis")
	assert.Contains(t, printed, "pass --with sqlite:app.db")
	assert.Contains(t, newSQLiteService(t, "add").search(2, "--ignore=balance"+redisService), `begin with "redis:"`)
}

func TestRacesTellsAQuotaInRedisFromARateLimiter(t *testing.T) {
	need.Full(t)
	need.Redis(t)
	assert.Contains(t, newSQLiteService(t, "claim").search(0, redisService), allOrders)
}
