// Command logstore stores records in a store, or lists them, as the check for stores of package sim/cluster needs it:
//
//	logstore [-bug NAME] write N  store 20 records, the first of which has the number N
//	logstore [-bug NAME] read     list the records that are there
//
// The content of a record follows from its number, so that any other content is noticed.
//
//simvet:outside it is an ordinary program
package main

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"strconv"

	"github.com/windtunnel/windtunnel/examples/logstore"
)

func main() {
	bug := flag.String("bug", "", "the bug to reintroduce: torn-tail, rename-without-sync or ignored-sync-error")
	flag.Parse()
	if err := run(logstore.Bug(*bug), flag.Args()); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
}

func run(bug logstore.Bug, args []string) error {
	s, err := logstore.Open(".", bug)
	if err != nil {
		return err
	}
	if len(args) == 2 && args[0] == "write" {
		first, err := strconv.ParseUint(args[1], 10, 64)
		if err != nil {
			return err
		}
		return write(s, first)
	}
	records, err := s.Records()
	if err != nil {
		return err
	}
	for number, data := range records {
		if !bytes.Equal(data, content(number)) {
			return fmt.Errorf("record %d has another content than it was given", number)
		}
		fmt.Println("has", number)
	}
	return nil
}

func write(s *logstore.Store, first uint64) error {
	for number := first; number < first+20; number++ {
		if err := s.Put(number, content(number)); err != nil {
			return err
		}
		fmt.Println("stored", number)
	}
	return nil
}

// content returns 10 bytes to 7 KB.
func content(number uint64) []byte {
	return bytes.Repeat([]byte(fmt.Sprintf("%09d\n", number)), 1+int(number)*37%700)
}
