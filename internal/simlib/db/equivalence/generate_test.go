package equivalence

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/windtunnel/windtunnel/internal/dev/need"
	_ "github.com/windtunnel/windtunnel/internal/dev/rapidseed"
)

// generated describes a random service with one handler. It adds a purchase order with fresh values (new IDs, tokens
// and times), reads something, writes what follows from that, and responds. With a lock around the read and the write,
// the service is correct. Without a lock, requests that all read before any of them writes have a race.
type generated struct {
	Race       race
	Locked     bool
	Requests   int
	ID         freshKind   // ID is the kind of the orders' primary key.
	ForeignKey bool        // ForeignKey says that the schema declares the reference from items to orders.
	Columns    []freshKind // further columns of orders
	Secret     freshKind   // Secret is the kind of the value that is rotated, or that claims a seat.
	AtStart    bool        // AtStart says that the service draws its first secret when it starts.
	Wrapping   wrapping
	Responds   bool // Responds says that the response has the order's ID and fresh values.
}

type race string

const (
	lostIncrement  race = "lost increment"
	undoneRotation race = "undone rotation" // The first request saves a whole row, and the others rotate its secret.
	doubleClaim    race = "double claim"    // A seat stays NULL.
	wrongReference race = "wrong reference" // An item belongs to the latest order.
)

// wrapping says whether a fresh value is stored alone, within JSON or within a sentence.
type wrapping string

const (
	bare   wrapping = "bare"
	inJSON wrapping = "JSON"
	inText wrapping = "text"
)

type freshKind string

// freshKinds says how each kind is drawn.
var freshKinds = map[freshKind]func(*world) string{
	"sequence":       func(w *world) string { return fmt.Sprint(w.next("numbers")) },
	"invoice number": func(w *world) string { return fmt.Sprintf("INV-%05d", w.next("invoices")) },
	"order number":   func(w *world) string { return fmt.Sprint(70000 + w.next("positions")) },
	"address":        func(w *world) string { return fmt.Sprint("10.1.2.13:", 32768+w.random.IntN(28000)) },
	"duration":       func(w *world) string { return fmt.Sprintf("%.6fms", 1+w.random.Float64()) },
	"transaction ID": func(w *world) string { return fmt.Sprint(w.next("transactions")) },
	"UUID": func(w *world) string {
		b := w.bytes()
		return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:16])
	},
	"hash":   func(w *world) string { return fmt.Sprintf("%x", w.bytes()) },
	"base64": func(w *world) string { return base64.StdEncoding.EncodeToString(w.bytes()[:16]) },
	"password": func(w *world) string {
		b := w.bytes()[:16]
		for i := range b {
			b[i] = '!' + b[i]%94
		}
		return string(b)
	},
	"time":      func(w *world) string { return w.now.Format("2006-01-02 15:04:05.999999-07") },
	"expiry":    func(w *world) string { return w.now.Add(30 * day).Format(time.RFC3339) },
	"Unix time": func(w *world) string { return fmt.Sprint(w.now.Unix()) },
}

var services = rapid.Custom(func(t *rapid.T) generated {
	kinds := rapid.SampledFrom(slices.Sorted(maps.Keys(freshKinds)))
	isUnique := func(k freshKind) bool { return k != "address" && k != "duration" }
	races := []race{lostIncrement, undoneRotation, doubleClaim, wrongReference}
	return generated{
		Race:       rapid.SampledFrom(races).Draw(t, "race"),
		Locked:     rapid.Bool().Draw(t, "locked"),
		Requests:   rapid.IntRange(2, 3).Draw(t, "requests"),
		ID:         rapid.SampledFrom([]freshKind{"sequence", "UUID"}).Draw(t, "ID"),
		ForeignKey: rapid.Bool().Draw(t, "foreign key"),
		Columns:    rapid.SliceOfN(kinds, 0, 4).Draw(t, "columns"),
		Secret:     kinds.Filter(isUnique).Draw(t, "secret"),
		AtStart:    rapid.Bool().Draw(t, "at start"),
		Wrapping:   rapid.SampledFrom([]wrapping{bare, inJSON, inText}).Draw(t, "wrapping"),
		Responds:   rapid.Bool().Draw(t, "responds"),
	}
})

// world is a generated service in memory, with its clock and random numbers.
type world struct {
	generated
	random    *rand.Rand
	now       time.Time
	tables    map[string][][]string
	sequences map[string]int64
}

func (w *world) next(sequence string) int64 {
	w.sequences[sequence]++
	return w.sequences[sequence]
}

func (w *world) bytes() []byte {
	sum := sha256.Sum256(fmt.Append(nil, w.random.Uint64()))
	return sum[:]
}

func (w *world) fresh(kind freshKind) string {
	value := freshKinds[kind](w)
	switch w.Wrapping {
	case inJSON:
		text, _ := json.Marshal(map[string]any{"total": 10, "value": value})
		return string(text)
	case inText:
		return "it is " + value + " for 10"
	default:
		return value
	}
}

// handler returns the steps of a request. Each is atomic.
func (w *world) handler(request int, response *Response) []func() {
	var order []string
	var seen string
	customer := fmt.Sprint("customer", request)
	create := func() {
		order = []string{freshKinds["UUID"](w), customer}
		if w.ID == "sequence" {
			order[0] = fmt.Sprint(w.next("orders_id"))
		}
		for _, kind := range w.Columns {
			order = append(order, w.fresh(kind))
		}
		w.tables["orders"] = append(w.tables["orders"], order)
	}
	read := func() { seen = w.read() }
	write := func() { w.write(request, seen) }
	respond := func() {
		*response = Response{Responded, "200 ok", 200, ""}
		if w.Race != wrongReference {
			w.tables["items"] = append(w.tables["items"], []string{order[0], fmt.Sprint("item", request)})
		}
		if text, _ := json.Marshal(order); w.Responds {
			response.Text = "200 " + string(text)
		}
	}
	switch {
	case !w.Locked:
		return []func(){create, read, write, respond}
	case w.Race == wrongReference:
		return []func(){func() { create(); read(); write() }, respond}
	}
	return []func(){create, func() { read(); write() }, respond}
}

func (w *world) read() string {
	switch w.Race {
	case lostIncrement:
		return w.tables["settings"][0][1]
	case undoneRotation:
		return w.tables["settings"][1][1]
	case doubleClaim:
		return fmt.Sprint(slices.IndexFunc(w.tables["seats"], func(seat []string) bool { return seat[1] == "NULL" }))
	default:
		return w.tables["orders"][len(w.tables["orders"])-1][0]
	}
}

func (w *world) write(request int, seen string) {
	n, _ := strconv.Atoi(seen) // Only some races read a number.
	switch {
	case w.Race == lostIncrement:
		w.tables["settings"][0][1], w.tables["settings"][1][1] = fmt.Sprint(n+1), w.fresh(w.Secret)
	case w.Race == undoneRotation && request == 0:
		w.tables["settings"][1][1], w.tables["settings"][1][2] = seen, "renamed"
	case w.Race == undoneRotation:
		w.tables["settings"][1][1] = w.fresh(w.Secret)
	case w.Race == doubleClaim:
		w.tables["seats"][n][1] = w.fresh(w.Secret)
	default:
		w.tables["items"] = append(w.tables["items"], []string{seen, fmt.Sprint("item", request)})
	}
}

func (w *world) state() State {
	columns := map[string][]Column{
		"settings": {{Name: "name", Key: true}, {Name: "value"}, {Name: "label"}},
		"seats":    {{Name: "number", Key: true}, {Name: "booking"}},
		"orders":   {{Name: "id", Key: true}, {Name: "customer"}},
		"items":    {{Name: "order_id"}, {Name: "name"}},
	}
	for i := range w.Columns {
		columns["orders"] = append(columns["orders"], Column{Name: fmt.Sprint("c", i)})
	}
	if w.ID == "sequence" {
		columns["orders"][0].Sequence = "orders_id"
	}
	if w.ForeignKey {
		columns["items"][0].Sequence = columns["orders"][0].Sequence
	}
	s := State{At: w.now, Tables: map[string]Table{}, Sequences: maps.Clone(w.sequences)}
	for _, name := range slices.Sorted(maps.Keys(columns)) {
		rows := rowsOf(w.tables[name]...)
		w.random.Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
		s.Tables[name] = Table{columns[name], rows}
	}
	return s
}

// run starts the service. Each element of the schedule lets a request take its next step, if it has one left. kind says
// whether this is the First run of its order or a repetition; in a Shifted repetition, the ID sequences jump ahead.
func (w *world) run(schedule []int, kind Repetition) Run {
	if kind != First {
		w.now = w.now.Add(61 * time.Second)
	}
	run := Run{Started: w.now, Responses: make([]Response, w.Requests)}
	w.sequences = map[string]int64{"orders_id": 0, "numbers": 0, "invoices": 0, "positions": 0, "transactions": 730}
	w.tables = map[string][][]string{
		"settings": {{"count", "0", "old"}, {"secret", "leaked", "old"}},
		"seats":    {{"0", "NULL"}, {"1", "NULL"}, {"2", "NULL"}},
	}
	if w.AtStart {
		w.tables["settings"][1][1] = w.fresh(w.Secret)
	}
	w.now = w.now.Add(time.Second)
	for i, name := range slices.Sorted(maps.Keys(w.sequences)) {
		if kind == Shifted {
			w.sequences[name] += 1009 * int64(i+1)
		}
	}
	run.Before = w.state()
	var steps [][]func()
	for request := range w.Requests {
		steps = append(steps, w.handler(request, &run.Responses[request]))
	}
	for _, request := range schedule {
		if len(steps[request]) > 0 {
			w.now = w.now.Add(time.Duration(w.random.Int64N(int64(300 * time.Millisecond))))
			steps[request][0]()
			steps[request] = steps[request][1:]
		}
	}
	w.now = w.now.Add(15 * time.Second)
	run.After = w.state()
	return run
}

const maxHandlerSteps = 4

func (w *world) runSerially(order []int, kind Repetition) (Run, error) {
	var schedule []int
	for _, request := range order {
		schedule = append(schedule, slices.Repeat([]int{request}, maxHandlerSteps)...)
	}
	return w.run(schedule, kind), nil
}

// The seeds are fixed, because two random values can always be equal by chance.
func TestGeneratedServicesGetTheirVerdicts(t *testing.T) {
	count := need.Of(150, 1000) // 150 in a quick test run, otherwise 1000
	for seed := range count {
		w := &world{generated: services.Example(seed), random: rand.New(rand.NewPCG(uint64(seed), 0))}
		w.now = epoch.Add(time.Duration(w.random.Int64N(int64(day))))
		requests := []int{0, 1, 2}[:w.Requests]
		schedule, want := rapid.Permutation(slices.Repeat(requests, maxHandlerSteps)).Example(seed), Equivalent
		if !w.Locked { // The requests take each step in turn, and the first one is always last.
			turn := append(rapid.Permutation(requests[1:]).Example(seed), 0)
			schedule, want = slices.Repeat(turn, maxHandlerSteps), NoSerialOrder // no serial order has this effect
		}
		check := Check{Requests: make([]string, w.Requests), Serial: w.runSerially, VerifyRequests: true}
		verdict, err := check.Concurrent(w.run(schedule, First), requests)
		require.NoError(t, err)
		if verdict.Finding != want {
			t.Errorf("seed %d: want finding %d for %+v, got %+v", seed, want, w.generated, verdict)
		}
	}
}
