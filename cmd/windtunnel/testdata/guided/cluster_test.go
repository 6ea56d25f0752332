package guided

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

var client = &http.Client{Timeout: 100 * time.Millisecond}

func ask(url string) (text string, ok bool) {
	response, err := client.Get("http://" + url)
	if err != nil {
		return "", false
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return string(body), err == nil
}

// mailer sends each letter whose key it has not seen.
func mailer() {
	http.HandleFunc("/send/{key}", func(_ http.ResponseWriter, r *http.Request) {
		os.WriteFile("sent-"+r.PathValue("key"), nil, 0o600)
	})
	http.HandleFunc("/sent", func(w http.ResponseWriter, _ *http.Request) {
		files, _ := os.ReadDir(".")
		fmt.Fprint(w, strings.Count(fmt.Sprint(files), "sent-"))
	})
	log.Fatal(http.ListenAndServe(":80", nil))
}

// office has a letter sent, and then notes that.
func office(key int) {
	http.HandleFunc("/finish", func(http.ResponseWriter, *http.Request) {
		if _, err := os.Stat("finished"); err != nil {
			if _, ok := ask(fmt.Sprint("mailer/send/", key)); ok {
				os.WriteFile("finished", nil, 0o600)
			}
		}
	})
	log.Fatal(http.ListenAndServe(":80", nil))
}

func wrongOffice() { office(os.Getpid()) }
func fixedOffice() { office(1) }

func mail(t *testing.T, office func()) {
	c := cluster.New(t)
	c.StartFunc("mailer", mailer)
	c.StartFunc("office", office)
	time.Sleep(100 * time.Millisecond)
	c.Disturb(cluster.Crashes)
	for _, path := range []string{"a", "a", "a", "finish", "a"} {
		time.Sleep(200 * time.Millisecond)
		ask("office/" + path)
	}
	c.Calm()
	time.Sleep(100 * time.Millisecond)
	ask("office/finish")
	if sent, _ := ask("mailer/sent"); sent == "2" {
		t.Fatal("the letter was sent twice")
	}
}

func TestMailBug(t *testing.T)   { mail(t, wrongOffice) }
func TestMailFixed(t *testing.T) { mail(t, fixedOffice) }

func replicate(t *testing.T, faults ...cluster.Fault) {
	c := cluster.New(t)
	c.Start("a", "./cmd/replica", "b", "c")
	c.Start("b", "./cmd/replica")
	c.Start("c", "./cmd/replica")
	time.Sleep(100 * time.Millisecond)
	if len(faults) > 0 {
		c.Disturb(faults...)
	}
	for i := range 5 {
		ask(fmt.Sprint("a/append/", i))
		time.Sleep(100 * time.Millisecond)
	}
	c.Calm()
	time.Sleep(100 * time.Millisecond)
	if _, ok := ask("a/lines"); !ok {
		t.Fatal("a does not respond")
	}
}

func TestReplicasWithoutFaults(t *testing.T) { replicate(t) }
func TestReplicasLosePower(t *testing.T)     { replicate(t, cluster.PowerCuts) }
