// Package recipes runs Kafka, S3 and NATS in a simulated cluster. Their servers, or fakes of them, are written in Go,
// so they are ordinary nodes. Copy the code that starts a server from a test, and give its address to your service.
package recipes
