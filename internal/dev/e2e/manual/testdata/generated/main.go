// Command generated is a service whose handlers come in the bodies of its requests. It runs in a copy of an example,
// to which the test adds a file that imports the driver. Its arguments are the driver, its source, and a query.
// With the variable REAL, it listens on a free port, and prints its address.
package main

import (
	"context"
	"crypto/rand"
	"database/sql"
	"database/sql/driver"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	mathrand "math/rand/v2"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/sim/assert"
)

type handler struct {
	Isolation  sql.IsolationLevel // 0 for no transaction
	Statements []string           // each may begin with "IF ", and then depends on what was read
	Refusal    int                // the status if the first statement fails, unless it is 0
	Calls      bool               // it sends what it has read to a stand-in
	Last       string             // follows the transaction
	Jitter     time.Duration      // the longest random pause before each statement
}

type session interface {
	ExecContext(context.Context, string, ...any) (sql.Result, error)
	QueryContext(context.Context, string, ...any) (*sql.Rows, error)
	QueryRowContext(context.Context, string, ...any) *sql.Row
}

var (
	db     *sql.DB
	isReal = os.Getenv("REAL") != ""
)

// run returns the results of the statements, up to the first error.
func (h handler) run(r *http.Request) (results []int64, err error) {
	s, commit, began, value := session(db), func() error { return nil }, time.Now(), int64(len(r.URL.Path))
	if h.Isolation != 0 {
		tx, err := db.BeginTx(r.Context(), &sql.TxOptions{Isolation: h.Isolation})
		if err != nil {
			log.Fatal(err)
		}
		defer tx.Rollback()
		s, commit = tx, tx.Commit
	} else if strings.Contains(strings.Join(h.Statements, ""), "OPEN ") { // Another one would wait for the cursor.
		conn, err := db.Conn(r.Context())
		if err != nil {
			log.Fatal(err)
		}
		defer conn.Close()
		s = conn
	}
	var cursors []*sql.Rows
	defer func() {
		for _, rows := range cursors {
			rows.Close()
		}
	}()
	var cache redis
	defer cache.close()
	for _, text := range h.Statements {
		text, isConditional := strings.CutPrefix(text, "IF ")
		if isConditional && value%2 == 0 {
			continue
		}
		text = strings.NewReplacer("VALUE!", fmt.Sprint(value), "TOKEN!", rand.Text(), "PEER!", r.RemoteAddr,
			"SECONDS!", fmt.Sprint(time.Now().Unix()-began.Unix()),
			"TOOK!", time.Since(began).String(), "NOW!", time.Now().Format(time.RFC3339Nano)).Replace(text)
		if h.Jitter > 0 {
			time.Sleep(mathrand.N(h.Jitter))
		}
		n, err := ask(&cursors, s, &cache, text)
		if err != nil {
			return results, err
		}
		results, value = append(results, n), (7*value+n)%997
	}
	if h.Calls {
		response, err := http.Post("http://post.test/", "text/plain", strings.NewReader(fmt.Sprint(value)))
		if err != nil {
			log.Fatal(err)
		}
		response.Body.Close()
	}
	return results, commit()
}

func ask(cursors *[]*sql.Rows, s session, cache *redis, text string) (n int64, err error) {
	if commands, ok := strings.CutPrefix(text, "REDIS "); ok {
		return cache.ask(commands), nil
	}
	if query, ok := strings.CutPrefix(text, "OPEN "); ok {
		rows, err := s.QueryContext(context.Background(), query)
		if err == nil && rows.Next() {
			*cursors, err = append(*cursors, rows), rows.Scan(&n)
		}
		return n, err
	}
	if strings.HasPrefix(text, "SELECT") {
		err = s.QueryRowContext(context.Background(), text).Scan(&n)
		return n, err
	}
	result, err := s.ExecContext(context.Background(), text)
	if err != nil {
		return 0, err
	}
	return result.RowsAffected()
}

// episode has the requests that follow each other closely.
var episode struct {
	sync.Mutex
	begun   int
	results []string
}

// readState uses the driver itself, because the search sees each statement of SQLite that passes database/sql.
func readState() (state string) {
	conn, err := db.Conn(context.Background())
	if err == nil && os.Args[1] == "sqlite" {
		err = conn.Raw(func(c any) error {
			rows, err := c.(driver.QueryerContext).QueryContext(context.Background(), os.Args[3], nil)
			if err != nil {
				return err
			}
			row := make([]driver.Value, 1)
			err = errors.Join(rows.Next(row), rows.Close())
			state = fmt.Sprint(row[0])
			return err
		})
	} else if err == nil {
		err = conn.QueryRowContext(context.Background(), os.Args[3]).Scan(&state)
	}
	if err != nil {
		log.Fatal(err)
	}
	conn.Close()
	return state
}

// reportOutcome tells the test what a pair of requests has read and left behind.
func reportOutcome() {
	episode.Lock()
	defer episode.Unlock()
	if len(episode.results) < episode.begun {
		return
	}
	if episode.begun == 2 && len(os.Args) > 3 {
		slices.Sort(episode.results)
		assert.Reachable(strings.Join(append(episode.results, readState()), "; "))
	}
	episode.begun, episode.results = 0, nil
}

// execute runs a statement in a transaction. On MySQL, two writes outside of one would keep a group from all orders.
func execute(text string) error {
	if os.Args[1] != "mysql" || isReal {
		_, err := db.Exec(text)
		return err
	}
	tx, err := db.BeginTx(context.Background(), &sql.TxOptions{Isolation: sql.LevelReadCommitted})
	if err != nil {
		return err
	}
	_, err = tx.Exec(text)
	return errors.Join(err, tx.Commit())
}

func serve(w http.ResponseWriter, r *http.Request) {
	var h handler
	if err := json.NewDecoder(r.Body).Decode(&h); err != nil {
		log.Fatal(err)
	}
	episode.Lock()
	episode.begun++
	episode.Unlock()
	results, err := h.run(r)
	if err != nil && results == nil && h.Refusal != 0 {
		http.Error(w, `{"error": "busy"}`, h.Refusal)
	} else if err := execute(h.Last); err != nil {
		log.Fatal(err)
	}
	episode.Lock()
	defer episode.Unlock()
	result := fmt.Sprint(r.URL.Path[1:], "; ", results, err == nil)
	if isReal {
		fmt.Fprint(w, result)
		return
	}
	episode.results = append(episode.results, result)
	time.AfterFunc(60*time.Millisecond, reportOutcome)
}

func main() {
	var err error
	if db, err = sql.Open(os.Args[1], os.Args[2]); err != nil {
		log.Fatal(err)
	}
	if isReal {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(listener.Addr())
		http.HandleFunc("/", serve)
		http.HandleFunc("/state", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, readState()) })
		log.Fatal(http.Serve(listener, nil))
	}
	log.Fatal(http.ListenAndServe("[::1]:8080", http.HandlerFunc(serve)))
}
