// Recovery stops at a torn record, but leaves it in the log. Records that are appended behind it are lost at the next
// recovery. Two power cuts, the first within a record.
package bug

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/hard/internal/node"
	"github.com/windtunnel/windtunnel/sim/cluster"
)

func journal(fixed bool) {
	var mu sync.Mutex
	records := regexp.MustCompile(`^(record \d\n)*`).FindString(node.Get("log"))
	file, err := os.OpenFile("log", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	node.Must(err)
	if fixed {
		node.Must(errors.Join(file.Truncate(int64(len(records))), file.Sync()))
	}
	node.SyncFolder()
	node.Handle("append", func(value string) any {
		mu.Lock()
		defer mu.Unlock()
		_, head := file.WriteString("record ")
		_, body := file.WriteString(value + "\n")
		node.Must(errors.Join(head, body, file.Sync()))
		records += "record " + value + "\n"
		return "ok"
	})
	node.Handle("records", func(string) any {
		mu.Lock()
		defer mu.Unlock()
		return records
	})
	node.Serve()
}

func run(t *testing.T, journal func()) {
	c := cluster.New(t)
	c.StartFunc("journal", journal)
	time.Sleep(100 * time.Millisecond)
	c.Disturb(cluster.PowerCuts)
	var confirmed []string
	for i := range 5 {
		node.Traffic(250*time.Millisecond, "journal")
		if node.Call("journal", "append", i) == "ok" {
			confirmed = append(confirmed, fmt.Sprintln("record", i))
		}
	}
	c.Calm()
	time.Sleep(500 * time.Millisecond)
	records := node.Call("journal", "records", "")
	for _, record := range confirmed {
		if records != node.Failed && !strings.Contains(records, record) {
			t.Fatal("a confirmed record is lost")
		}
	}
}

func wrongJournal() { journal(false) }
func fixedJournal() { journal(true) }

func TestBug(t *testing.T)   { run(t, wrongJournal) }
func TestFixed(t *testing.T) { run(t, fixedJournal) }
