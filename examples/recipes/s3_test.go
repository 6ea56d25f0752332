package recipes

import (
	"fmt"
	"log"
	"net/http"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

// serveS3 imitates S3, with its data in memory. It checks no credentials, and expects the bucket in the path: set
// UsePathStyle in the AWS SDK.
func serveS3() {
	log.Fatal(http.ListenAndServe(":9000", gofakes3.New(s3mem.New(), gofakes3.WithAutoBucket(true)).Server()))
}

// An object is there once its upload is acknowledged.
func TestS3(t *testing.T) {
	c := cluster.New(t)
	c.StartFunc("s3", serveS3).WaitForPort(9000)

	c.Disturb(cluster.Cuts, cluster.SlowLinks, cluster.Pauses,
		cluster.LostReplies, cluster.StalledReplies, cluster.PausedReaders)
	var uploaded []string
	for n := range 10 {
		url := fmt.Sprint("http://s3:9000/invoices/", n)
		if response, _ := cluster.HTTP("PUT", url, `{"total":7}`).Send(); response == "200" {
			uploaded = append(uploaded, url)
		}
	}
	c.Calm()

	if len(uploaded) == 0 {
		t.Fatal("no upload has succeeded")
	}
	for _, url := range uploaded {
		if response, err := cluster.HTTP("GET", url, "").Send(); response != `200 {"total":7}` {
			t.Fatalf("GET %s: %q, %v", url, response, err)
		}
	}
}
