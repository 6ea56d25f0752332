package servers

import (
	"database/sql"
	"fmt"
	"strings"
	"testing"
	"time"

	_ "github.com/go-sql-driver/mysql"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

func open(t *testing.T, dsn string) *sql.DB {
	t.Helper()
	db, err := sql.Open("mysql", dsn)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { db.Close() })
	return db
}

func connect(t *testing.T, dsn string) *sql.Conn {
	t.Helper()
	conn, err := open(t, dsn).Conn(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn
}

func exec(t *testing.T, conn *sql.Conn, statement string, args ...any) {
	t.Helper()
	if _, err := conn.ExecContext(t.Context(), statement, args...); err != nil {
		t.Fatalf("%s: %v", statement, err)
	}
}

func requireRows(t *testing.T, db *cluster.MySQL, query, want string) {
	t.Helper()
	if got := fmt.Sprint(db.Query(query)); got != want {
		t.Fatalf("%s gives %s, want %s", query, got, want)
	}
}

func TestSettingsLoginsAndTime(t *testing.T) {
	db := cluster.New(t).MySQL("db", cluster.Setting("max_connections", "20"),
		cluster.Setting("lower_case_table_names", "1"),
		cluster.SQL("CREATE TABLE Notes (text text)"),
		cluster.SQL("CREATE USER ann IDENTIFIED BY 'secret'; GRANT SELECT ON app.* TO ann"))
	if got := db.DSN() + " " + db.URL(); got != "root@tcp(db:3306)/app mysql://root@db:3306/app" {
		t.Error(got)
	}
	requireRows(t, db, "INSERT INTO NOTES VALUES ('😀'), (NULL); SELECT text, @@max_connections FROM notes",
		"[[😀 20] [NULL 20]]")
	if err := open(t, "ann:wrong@tcp(db)/app").Ping(); err == nil || !strings.Contains(err.Error(), "Access denied") {
		t.Errorf("a wrong password gives %v", err)
	}
	exec(t, connect(t, "ann:secret@tcp(db)/app"), "SELECT * FROM notes")

	began := time.Now()
	requireRows(t, db, "SELECT sleep(30)", "[[0]]")
	if took := time.Since(began); took < 30*time.Second {
		t.Errorf("a sleep of 30 s takes %v", took)
	}
	requireRows(t, db, fmt.Sprintf("SELECT unix_timestamp() - %d BETWEEN 0 AND 20", time.Now().Unix()), "[[1]]")
}

// Each migration file has syntax that its tool allows, and that a plain split at semicolons gets wrong.
func TestMigrationsRunAsTheirToolsRunThem(t *testing.T) {
	options := []cluster.DatabaseOption{cluster.SQL("CREATE TABLE log (id int AUTO_INCREMENT PRIMARY KEY, text text)")}
	for _, pattern := range []string{"goose/*", "migrate/*", "dbmate/*", "flyway/*", "dump.sql"} {
		options = append(options, cluster.Migrations("testdata/"+pattern))
	}
	db := cluster.New(t).MySQL("db", append(options, cluster.MigrateFunc(func(dsn string) error {
		_, err := open(t, dsn).Exec("CALL by_goose(); CALL by_flyway(); INSERT INTO log (text) VALUES ('function')")
		return err
	}))...)
	requireRows(t, db, "SELECT text FROM log ORDER BY id",
		"[[goose;] [migrate] [dbmate's] [repeatable] [dump] [in goose] [in flyway] [function]]")
	requireRows(t, db, "INSERT INTO `odd;name` VALUES (1); SELECT * FROM `odd;name` ORDER BY 1", "[[2] [7]]")
}

func TestCommitsSurvivePowerCuts(t *testing.T) {
	c := cluster.New(t)
	db := c.MySQL("db", cluster.SQL("CREATE TABLE t (id int PRIMARY KEY, filler text)"))
	pool := open(t, db.DSN()+"?timeout=2s&readTimeout=2s")
	c.Disturb(cluster.PowerCuts, cluster.Crashes, cluster.Cuts)
	confirmed := []string{"-1"}
	for id := range 40 {
		time.Sleep(300 * time.Millisecond)
		if _, err := pool.Exec("INSERT INTO t VALUES (?, repeat('x', 60000))", id); err == nil {
			confirmed = append(confirmed, fmt.Sprint(id))
		}
	}
	c.Calm()
	db.PowerOff()
	db.Restart()
	if strings.Contains(db.Output(), "memory-mapped") {
		t.Error("MariaDB takes its disk for persistent memory, and does not sync its log")
	}
	requireRows(t, db, "SELECT count(*) FROM t WHERE filler = repeat('x', 60000) AND id IN ("+
		strings.Join(confirmed, ",")+")", fmt.Sprintf("[[%d]]", len(confirmed)-1))
}

// The comparison with serial orders raises no false alarm for values that differ in each run ("fresh"): generated IDs,
// with or without a foreign key, and random bytes. It leaves a large table unread until a request changes it.
func TestFreshValuesAreRenamed(t *testing.T) {
	var db *cluster.MySQL
	start := func(c *cluster.Cluster) *cluster.MySQL {
		db = c.MySQL("db", cluster.SQL(`
			CREATE TABLE orders (id int AUTO_INCREMENT PRIMARY KEY, item text, token binary(16), at timestamp(6));
			CREATE DATABASE other;
			CREATE TABLE other.lines (id tinyint AUTO_INCREMENT PRIMARY KEY, order_id int, note json, noise double);
			CREATE TABLE large (id int PRIMARY KEY, count int, filler mediumtext);
			INSERT INTO large VALUES (1, 0, repeat('x', 700000)), (2, 0, repeat('y', 700000));
			CREATE TABLE untouched SELECT * FROM large`))
		db.Ignore("other.lines.noise")
		return db
	}
	order := func(item string) cluster.Request {
		return cluster.Request{Name: item, Send: func() (string, error) {
			return db.Query(`INSERT INTO orders VALUES (NULL, '` + item + `', unhex(md5(uuid())), now(6));
				SET @id = last_insert_id();
				INSERT INTO other.lines VALUES (NULL, @id, json_object('order', @id, 'key', uuid()), rand());
				UPDATE large SET count = count + 1 WHERE id = 2;
				SELECT @id`)[0][0], nil
		}}
	}
	cluster.SerialEquivalenceMySQL(t, start, order("tea"), order("milk"))
}
