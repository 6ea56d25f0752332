package dbstate

import (
	"net"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/simlib/db/equivalence"
	"github.com/windtunnel/windtunnel/internal/simlib/db/redis"
)

// dumpKeys is a script that returns five values for each element of each key: the database, the key, its TTL in ms, the
// field, member or index, and the value. The IDs of a stream's entries are times, and are left out.
const dumpKeys = `local all, db = {}, 0
while not redis.pcall('SELECT', db).err do
	local keys = redis.call('KEYS', '*')
	table.sort(keys)
	for _, key in ipairs(keys) do
		local kind, ttl = redis.call('TYPE', key).ok, redis.call('PTTL', key)
		local function add(field, value) all[#all + 1] = {db, key, ttl, field, value} end
		local function addPairs(list) for i = 1, #list, 2 do add(list[i], list[i + 1]) end end
		if kind == 'string' then add('', redis.call('GET', key))
		elseif kind == 'hash' then addPairs(redis.call('HGETALL', key))
		elseif kind == 'zset' then addPairs(redis.call('ZRANGE', key, 0, -1, 'WITHSCORES'))
		elseif kind == 'set' then for _, member in ipairs(redis.call('SMEMBERS', key)) do add(member, '') end
		elseif kind == 'list' then for i, value in ipairs(redis.call('LRANGE', key, 0, -1)) do add(i - 1, value) end
		elseif kind == 'stream' then
			for i, entry in ipairs(redis.call('XRANGE', key, '-', '+')) do add(i - 1, table.concat(entry[2], ' ')) end
		else add('', kind) end
	end
	db = db + 1
end
return all`

// readRedis returns the keys of a server as a table with a row for each element.
func (r *Reader) readRedis(server Server) equivalence.Table {
	r.host.T.Helper()
	for deadline := time.Now().Add(recoveryTime); ; time.Sleep(time.Second) {
		values, err := evalRedis(server, dumpKeys)
		if err == nil {
			return redisTable(values, newNameFilter(server.Ignored))
		}
		if time.Now().After(deadline) {
			r.host.T.Fatalf("cluster: read the keys of %s: %v; to leave them out, call Ignore(\"*\")", server.Node, err)
		}
	}
}

// PingRedis sends a command without an effect to a server. An error ends the test.
func (h *Host) PingRedis(server Server) {
	if _, err := evalRedis(server, "return 0"); err != nil {
		h.T.Fatalf("cluster: ping %s: %v", server.Node, err)
	}
}

func evalRedis(server Server, script string, args ...string) ([]string, error) {
	conn, err := net.DialTimeout("tcp", server.address(control.RedisPort), recoveryTime)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(maxQueryTime)) // The connection is open.
	if i := slices.Index(server.Args, "--requirepass"); i >= 0 && i+1 < len(server.Args) {
		if _, err := redis.Command(conn, "AUTH", server.Args[i+1]); err != nil {
			return nil, err
		}
	}
	return redis.Command(conn, append([]string{"EVAL", script, "0"}, args...)...)
}

// redisTable turns the result of dumpKeys into a table.
func redisTable(values []string, ignored nameFilter) equivalence.Table {
	table := equivalence.Table{
		Columns: []equivalence.Column{{Name: "key", Key: true}, {Name: "field", Key: true}, {Name: "value"}},
	}
	for element := range slices.Chunk(values, 5) {
		db, key, ttl, field, value := element[0], element[1], number(element[2]), element[3], element[4]
		if ignored.matches(key) {
			continue
		}
		// A key or field may contain a binary random token, so it is converted to text. A value stays as it is: it may
		// be a document with a counter in it.
		key, field = asText(key), asText(field)
		if db != "0" {
			key += " in database " + db
		}
		row := equivalence.Row{Values: []equivalence.Value{{Text: key}, {Text: field}, {Text: value}}}
		if ttl >= 0 {
			row.TTL = time.Duration(ttl+1) * time.Millisecond
		}
		table.Rows = append(table.Rows, row)
	}
	return table
}
