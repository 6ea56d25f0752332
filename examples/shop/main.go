// Command shop is a service on PostgreSQL and Redis. The flag -bug reintroduces one of nine bugs that such services
// often have, and its tests find each:
//
//	windtunnel test . --run TestBug     nine failures, with the statements that cause them
//	windtunnel test . --run TestReady   three of them again, without any assertion
//	windtunnel test . --run TestFixed   none
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"net/http"
	"net/url"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/redis/go-redis/v9"
)

type shop struct {
	db    *pgxpool.Pool
	cache *redis.Client
	bug   string
}

// A handler serves a POST request, and returns the body of the response.
type handler func(ctx context.Context, form url.Values) (string, error)

func (h handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	response, err := h(ctx, r.URL.Query())
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	fmt.Fprint(w, response)
}

func main() {
	bug := flag.String("bug", "", "the bug to reintroduce, such as lost-update")
	database := flag.String("db", "postgres://postgres@localhost/app", "the URL of PostgreSQL")
	cache := flag.String("cache", "", "the address of Redis; orders, prices and invoices need it")
	relay := flag.Bool("relay", false, "publish the orders in the outbox")
	flag.Parse()

	config, err := pgxpool.ParseConfig(*database)
	if err != nil {
		log.Fatal(err)
	}
	config.MaxConns = 3
	db, err := pgxpool.NewWithConfig(context.Background(), config)
	if err != nil {
		log.Fatal(err)
	}
	s := shop{db: db, cache: redis.NewClient(&redis.Options{Addr: *cache}), bug: *bug}
	for path, h := range map[string]handler{
		"/deposit": s.deposit, "/transfer": s.transfer, "/audit": s.audit, "/leave": s.leave, "/invoice": s.invoice,
		"/charge": s.charge, "/order": s.order, "/price": s.price, "/reprice": s.reprice,
	} {
		http.Handle("POST "+path, h)
	}
	if *relay {
		go s.relay()
	}
	log.Fatal(http.ListenAndServe(":8080", nil))
}
