// Package recipes runs Kafka, S3 and NATS as nodes of a simulated cluster. Their servers or imitations are written in Go,
// so they are ordinary nodes. Copy the start of a test, and hand its address to your service.
package recipes
