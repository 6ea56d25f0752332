// Package programs has only tests. Each runs installed programs as nodes, and has a typical bug and a corrected form:
//
//	windtunnel test --run TestBug     a failure for each
//	windtunnel test --run TestFixed   none
//
// On Debian, they need these packages:
//
//	apt-get install gcc postgresql redis-server pgbouncer nginx-light python3-flask python3-psycopg2 nodejs node-pg
//
// The services in Rust and Java also need rustc, default-jdk-headless and libpostgresql-jdbc-java. Their tests are
// skipped until you build them with go generate.
package programs

//go:generate mkdir -p built
//go:generate rustc --edition 2021 -C strip=debuginfo -o built/bank bank/bank.rs
//go:generate javac -d built bank/Bank.java
