package main

// library is a module with a known bug. The folder of its name has a test, and pins the version with the bug.
type library struct {
	name, module string
	symptom      string // a part of the message by which the test reports the bug
	fixed        string // the module and version without the bug; empty if none is released
	patch        patch  // the fix otherwise
}

// patch replaces a text in a file of a module.
type patch struct{ file, old, replacement string }

var libraries = []library{
	{
		name: "migrate", module: "github.com/golang-migrate/migrate/v4", symptom: "a replica cannot start",
		fixed: "github.com/golang-migrate/migrate/v4@v4.2.3",
	},
	{
		name: "redsync", module: "github.com/go-redsync/redsync/v4", symptom: "that another one has taken",
		fixed: "github.com/go-redsync/redsync/v4@v4.0.4",
	},
	{
		name: "watermill", module: "github.com/ThreeDotsLabs/watermill-sql", symptom: "is missing",
		fixed: "github.com/ThreeDotsLabs/watermill-sql/v2@v2.0.0",
	},
	{
		name: "goredis", module: "github.com/redis/go-redis/v9", symptom: "the reply of another command",
		fixed: "github.com/redis/go-redis/v9@v9.7.3",
	},
	{
		name: "pq", module: "github.com/lib/pq", symptom: "has inserted several rows",
		patch: patch{
			"error.go", "err == io.ErrUnexpectedEOF || ",
			"err == io.ErrUnexpectedEOF {\ncn.err.set(driver.ErrBadConn)\n} else if ",
		},
	},
	{
		name: "dbos", module: "github.com/dbos-inc/dbos-transact-golang", symptom: "has missed values",
		fixed: "github.com/dbos-inc/dbos-transact-golang@v0.19.0",
	},
	{
		name: "asynq", module: "github.com/hibiken/asynq", symptom: "has succeeded twice",
		patch: patch{"processor.go", "return p.broker.Done(ctx, msg)", "return p.broker.Done(context.Background(), msg)"},
	},
}
