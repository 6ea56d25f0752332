// Command keyvalue is a key-value store on several machines, on nothing but net/http and files.
//
//	keyvalue -servers=http://a:8080,http://b:8080,http://c:8080 -data=/var/lib/keyvalue
//
// PUT /KEY and GET /KEY work at every server. Each asks a majority, so that the others may be down or cut off. What was
// stored is read by all who read later.
//
// Its test runs three of these servers, as they are, on simulated machines that lose their power: see package
// sim/cluster.
//
//simvet:outside it is an ordinary program
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"net/http"
	"strings"
)

func main() {
	listen := flag.String("listen", ":8080", "`address` of this server")
	servers := flag.String("servers", "", "`URLs` of all servers, separated by commas")
	data := flag.String("data", ".", "`folder` for the values")
	flag.Parse()
	values, err := openStore(*data)
	if err != nil {
		log.Fatal(err)
	}
	s := server{values: values, all: strings.Split(*servers, ",")}
	log.Fatal(http.ListenAndServe(*listen, s.routes()))
}

// server is one of the machines.
type server struct {
	values *store
	all    []string // the URLs of all servers, including this one
}

// maxValue is the size of the largest value in bytes.
const maxValue = 1 << 20

func (s server) routes() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{key}", func(w http.ResponseWriter, r *http.Request) {
		latest, err := s.read(r.Context(), r.PathValue("key"))
		if err == nil { // a later read must not return an earlier value
			err = s.write(r.Context(), latest)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		fmt.Fprint(w, latest.Value)
	})
	mux.HandleFunc("PUT /{key}", func(w http.ResponseWriter, r *http.Request) {
		value, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxValue))
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		latest, err := s.read(r.Context(), r.PathValue("key"))
		if err == nil {
			err = s.write(r.Context(), entry{latest.Key, string(value), latest.Version + 1})
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	})
	// The servers call these routes on each other.
	mux.HandleFunc("GET /copies/{key}", func(w http.ResponseWriter, r *http.Request) {
		_ = json.NewEncoder(w).Encode( // if this response is lost, the caller uses other servers
			s.values.get(r.PathValue("key")))
	})
	mux.HandleFunc("PUT /copies/{key}", func(w http.ResponseWriter, r *http.Request) {
		var e entry
		err := json.NewDecoder(r.Body).Decode(&e)
		if err == nil {
			err = s.values.put(e)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	return mux
}
