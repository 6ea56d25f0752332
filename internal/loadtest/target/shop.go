package target

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// Limits and settings of the shop.
const (
	products    = 100     // product ids are 1 to products
	maxCarts    = 100_000 // beyond this number, all carts are emptied
	maxUserName = 100     // bytes
	maxShopBody = 1 << 20 // bytes of a request that are used
	slowAnswer  = 300 * time.Millisecond
	flakyEvery  = 10 // /flaky fails one in this many requests
)

// shop is a small service to learn load tests with. docs/load/recipes.md lists its routes.
type shop struct {
	orders, flaky atomic.Uint64 // the number of orders, and of requests to /flaky

	mu    sync.Mutex
	carts map[string]int // the number of items, by user
}

func newShop() http.Handler {
	s, routes := &shop{carts: map[string]int{}}, http.NewServeMux()
	routes.HandleFunc("GET /{$}", home)
	routes.HandleFunc("POST /login", login)
	routes.HandleFunc("GET /products", listProducts)
	routes.HandleFunc("GET /products/{id}", showProduct)
	routes.HandleFunc("GET /cart", loggedIn(s.showCart))
	routes.HandleFunc("POST /cart", loggedIn(s.addToCart))
	routes.HandleFunc("POST /orders", loggedIn(s.order))
	routes.HandleFunc("/slow", slow)
	routes.HandleFunc("/flaky", s.failSometimes)
	routes.HandleFunc("/echo", echo)
	routes.Handle("/old", http.RedirectHandler("/", http.StatusFound))
	return http.MaxBytesHandler(routes, maxShopBody)
}

type object = map[string]any

func reply(w http.ResponseWriter, status int, body object) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // This fails only if the client has left.
}

func refuse(w http.ResponseWriter, status int, why string) { reply(w, status, object{"error": why}) }

func home(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	fmt.Fprint(w, `<h1>Welcome</h1><form method="post" action="/login"><input name="csrf" value="c5rf"></form>`+"\n")
}

// tokenOf returns the token of a user. It needs no state, and protects nothing.
func tokenOf(user string) string {
	sum := sha256.Sum256([]byte(user))
	return hex.EncodeToString([]byte(user)) + "." + hex.EncodeToString(sum[:4])
}

// login accepts any user, in JSON or a form, with any password but "wrong".
func login(w http.ResponseWriter, r *http.Request) {
	var in struct{ User, Password string }
	if strings.Contains(r.Header.Get("Content-Type"), "form") {
		in.User, in.Password = r.FormValue("user"), r.FormValue("password")
	} else {
		_ = json.NewDecoder(r.Body).Decode(&in) // Without a decoded user, the request is refused below.
	}
	switch {
	case in.User == "" || len(in.User) > maxUserName:
		refuse(w, http.StatusBadRequest, `send {"user": "ann"}, or the same as a form`)
	case in.Password == "wrong":
		refuse(w, http.StatusUnauthorized, "wrong password")
	default:
		http.SetCookie(w, &http.Cookie{Name: "session", Value: tokenOf(in.User), Path: "/"}) //nolint:gosec // no TLS
		reply(w, http.StatusOK, object{"token": tokenOf(in.User), "user": in.User})
	}
}

// loggedIn passes on the requests that have the token of a login, as a bearer token or else as its cookie.
func loggedIn(next func(w http.ResponseWriter, r *http.Request, user string)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		token, isBearer := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
		if cookie, err := r.Cookie("session"); err == nil && !isBearer {
			token = cookie.Value
		}
		name, _, _ := strings.Cut(token, ".")
		if user, _ := hex.DecodeString(name); len(user) > 0 && len(user) <= maxUserName &&
			token == tokenOf(string(user)) {
			next(w, r, string(user))
			return
		}
		refuse(w, http.StatusUnauthorized, "send the token of POST /login, as a bearer token or as its cookie")
	}
}

func product(id int) object {
	return object{"id": id, "name": "Product " + strconv.Itoa(id), "price": 5 * id}
}

func listProducts(w http.ResponseWriter, _ *http.Request) {
	reply(w, http.StatusOK, object{"items": []object{product(1), product(2), product(3)}, "total": products})
}

func showProduct(w http.ResponseWriter, r *http.Request) {
	if id, _ := strconv.Atoi(r.PathValue("id")); id >= 1 && id <= products {
		reply(w, http.StatusOK, product(id))
		return
	}
	refuse(w, http.StatusNotFound, fmt.Sprintf("products have the ids 1 to %d", products))
}

func (s *shop) showCart(w http.ResponseWriter, _ *http.Request, user string) {
	s.mu.Lock()
	items := s.carts[user]
	s.mu.Unlock()
	reply(w, http.StatusOK, object{"user": user, "items": items})
}

func (s *shop) addToCart(w http.ResponseWriter, r *http.Request, user string) {
	var in struct{ Product int }
	if err := json.NewDecoder(r.Body).Decode(&in); err != nil || in.Product < 1 || in.Product > products {
		refuse(w, http.StatusBadRequest, fmt.Sprintf(`send {"product": 7}, with a number from 1 to %d`, products))
		return
	}
	s.mu.Lock()
	if s.carts[user] == 0 && len(s.carts) >= maxCarts {
		clear(s.carts)
	}
	s.carts[user]++
	items := s.carts[user]
	s.mu.Unlock()
	reply(w, http.StatusOK, object{"user": user, "items": items})
}

func (s *shop) order(w http.ResponseWriter, _ *http.Request, user string) {
	s.mu.Lock()
	items := s.carts[user]
	delete(s.carts, user)
	s.mu.Unlock()
	if items == 0 {
		refuse(w, http.StatusConflict, "the cart is empty")
		return
	}
	reply(w, http.StatusCreated, object{"order": s.orders.Add(1), "items": items})
}

func slow(w http.ResponseWriter, r *http.Request) {
	if sleep(r.Context(), slowAnswer) {
		reply(w, http.StatusOK, object{"took_ms": slowAnswer.Milliseconds()})
	}
}

func (s *shop) failSometimes(w http.ResponseWriter, _ *http.Request) {
	if s.flaky.Add(1)%flakyEvery == 0 {
		refuse(w, http.StatusServiceUnavailable, "the database is busy")
		return
	}
	reply(w, http.StatusOK, object{"ok": true})
}

func echo(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		refuse(w, http.StatusRequestEntityTooLarge, err.Error())
		return
	}
	headers := object{}
	for name := range r.Header {
		headers[name] = r.Header.Get(name)
	}
	reply(w, http.StatusOK, object{"method": r.Method, "url": r.RequestURI, "headers": headers, "body": string(body)})
}
