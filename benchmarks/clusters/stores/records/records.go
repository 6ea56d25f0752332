// Package records turns a store into the program that cluster.Store checks:
//
//	program [-nosync] write N  store 20 records, the first of which has the number N
//	program [-nosync] read     list the records that are there
//
// The store is in the folder "data". The content of a record follows from its number, so that any other content is
// noticed. The program ends at the first error, without closing the store.
package records

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
)

// Folder is where a store keeps its files. It exists when the store is opened.
const Folder = "data"

// Segment is the size in bytes of log segments and memtables: so small that one call of the program fills several.
const Segment = 32 << 10

const (
	perCall   = 20          // records that one call of the program writes
	maxNumber = 3 * perCall // cluster.Store calls the program three times to write
)

// Store is an open store. Records are put in the order of their numbers, from 0 on.
type Store struct {
	Put   func(number uint64, content []byte) error
	Get   func(number uint64) ([]byte, error) // nil or Missing if there is no such record
	Close func() error

	Missing error // the store's error for a record that does not exist; may be nil
}

// Key returns the key of a record, for stores that need one.
func Key(number uint64) []byte { return fmt.Appendf(nil, "%06d", number) }

// Main is the main function of a store's program. If sync is true, open must configure the store so that a record
// survives a power cut once Put has returned.
func Main(open func(sync bool) (Store, error)) {
	noSync := flag.Bool("nosync", false, "open the store with the setting that does not sync")
	flag.Parse()
	if err := run(open, !*noSync, flag.Args()); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
}

func run(open func(bool) (Store, error), sync bool, args []string) error {
	use := read
	if len(args) == 2 && args[0] == "write" {
		first, err := strconv.ParseUint(args[1], 10, 64)
		if err != nil {
			return err
		}
		use = func(s Store) error { return write(s, first) }
	} else if len(args) != 1 || args[0] != "read" {
		return errors.New("the arguments must be write NUMBER, or read")
	}
	if err := os.MkdirAll(Folder, 0o700); err != nil {
		return err
	}
	s, err := open(sync)
	if err != nil {
		return fmt.Errorf("open: %w", err)
	}
	if err := use(s); err != nil {
		return err
	}
	return s.Close()
}

func write(s Store, first uint64) error {
	for number := first; number < first+perCall; number++ {
		if err := s.Put(number, content(number)); err != nil {
			return fmt.Errorf("put %d: %w", number, err)
		}
		fmt.Println("stored", number)
	}
	return nil
}

func read(s Store) error {
	for number := range uint64(maxNumber) {
		got, err := s.Get(number)
		switch {
		case err == nil && got == nil, err != nil && errors.Is(err, s.Missing):
		case err != nil:
			return fmt.Errorf("get %d: %w", number, err)
		case !bytes.Equal(got, content(number)):
			return fmt.Errorf("get %d: it has another content than it was given", number)
		default:
			fmt.Println("has", number)
		}
	}
	return nil
}

// content returns 10 bytes to 7 KB of letters, which compression does not make much shorter.
func content(number uint64) []byte {
	random := rand.New(rand.NewPCG(number, 0))
	text := make([]byte, 10+number*2713%7000)
	for i := range text {
		text[i] = 'a' + byte(random.IntN(26))
	}
	return text
}
