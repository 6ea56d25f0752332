// Command mail stands in for a service that tickets calls.
package main

import (
	"log"
	"net/http"
)

func main() { log.Fatal(http.ListenAndServe(":80", nil)) }
