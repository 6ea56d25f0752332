// Command sqlite prints the number of rows in a database of the system's SQLite. With pragmas as its argument, it then
// adds some.
package main

/*
#cgo LDFLAGS: -lsqlite3
#include <stdlib.h>
int sqlite3_open(const char *, void **);
int sqlite3_exec(void *, const char *, int (*)(void *, int, char **, char **), void *, char **);

static void *db;
int number;
static int keep(void *unused, int columns, char **values, char **names) { number = atoi(values[0]); return 0; }
static int execute(char *sql) { return (!db && sqlite3_open("/tmp/rows.db", &db)) || sqlite3_exec(db, sql, keep, 0, 0); }
*/
import "C"

import (
	"fmt"
	"log"
	"os"
)

func execute(sql string) {
	if C.execute(C.CString(sql)) != 0 {
		log.Fatal("failed: ", sql)
	}
}

func main() {
	execute("CREATE TABLE IF NOT EXISTS t (data); SELECT count(*) FROM t WHERE length(hex(data)) = 6000")
	fmt.Println("has", C.number)
	for _, pragmas := range os.Args[1:] {
		execute(pragmas)
		for i := range 10 {
			execute("INSERT INTO t VALUES (randomblob(3000))")
			fmt.Println("stored", i)
		}
	}
}
