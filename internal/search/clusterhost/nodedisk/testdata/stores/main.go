// Command stores keeps numbers in one of several ways, and prints each one when it is stored:
//
//	stores KIND        store the next 20 numbers
//	stores KIND check  print how many there are
//
// A kind is a way that is right, or what is left of it when one step is missing.
package main

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	bolt "go.etcd.io/bbolt"
	"golang.org/x/sys/unix"
)

// A store has the numbers below a bound.
type store interface {
	count() (int, error)
	add(n int) error
}

const numbers = 20

func main() {
	kind := os.Args[1]
	s, err := open(kind)
	exitIf(err)
	n, err := s.count()
	exitIf(err)
	if len(os.Args) > 2 {
		fmt.Println("has", n)
		return
	}
	for end := n + numbers; n < end; n++ {
		exitIf(s.add(n))
		fmt.Println("stored", n)
	}
}

func exitIf(err error) {
	if err != nil {
		fmt.Println("broken:", err)
		os.Exit(1)
	}
}

func open(kind string) (store, error) {
	switch name, _, _ := strings.Cut(kind, "-"); name {
	case "rename":
		return renamed(kind), makeFolders("/var", "/var/lib", "/var/lib/store")
	case "bolt":
		db, err := bolt.Open("/store.db", 0o600, &bolt.Options{NoSync: kind == "bolt-nosync"})
		return bolted{db}, err
	case "mapped":
		return mapFile(kind)
	}
	return nil, fmt.Errorf("there is no kind %q", kind)
}

// makeFolders makes folders of which each has the next one, and syncs their names.
func makeFolders(folders ...string) error {
	for _, folder := range folders {
		if err := os.Mkdir(folder, 0o755); err != nil && !os.IsExist(err) {
			return err
		}
		if err := syncFolder(filepath.Dir(folder)); err != nil {
			return err
		}
	}
	return nil
}

func syncFolder(name string) error {
	folder, err := os.Open(name)
	if err != nil {
		return err
	}
	defer folder.Close()
	return folder.Sync()
}

// renamed writes all numbers to a new file, which replaces the old one.
type renamed string

const path = "/var/lib/store/numbers.json"

func (r renamed) count() (int, error) {
	text, err := os.ReadFile(path)
	if os.IsNotExist(err) {
		return 0, nil
	} else if err != nil {
		return 0, err
	}
	var all []int
	err = json.Unmarshal(text, &all)
	return len(all), err
}

func (r renamed) add(n int) error {
	all := make([]int, n+1)
	text, err := json.Marshal(all)
	if err != nil {
		return err
	}
	file, err := os.Create(path + ".new")
	if err != nil {
		return err
	}
	if _, err := file.Write(text); err != nil {
		return err
	}
	if r != "rename-nosync" {
		for {
			err = file.Sync()
			if err == nil {
				break
			}
			if r != "rename-retry" {
				return err
			}
		}
	}
	if err := file.Close(); err != nil {
		return err
	}
	if err := os.Rename(path+".new", path); err != nil || r == "rename-nofolder" {
		return err
	}
	return syncFolder(filepath.Dir(path))
}

type bolted struct{ db *bolt.DB }

func (b bolted) count() (n int, err error) {
	err = b.db.View(func(tx *bolt.Tx) error {
		for err := range tx.Check() {
			return err
		}
		if bucket := tx.Bucket([]byte("numbers")); bucket != nil {
			n = bucket.Stats().KeyN
		}
		return nil
	})
	return n, err
}

func (b bolted) add(n int) error {
	return b.db.Update(func(tx *bolt.Tx) error {
		bucket, err := tx.CreateBucketIfNotExists([]byte("numbers"))
		if err != nil {
			return err
		}
		return bucket.Put(binary.BigEndian.AppendUint64(nil, uint64(n)), make([]byte, 100+n*37%900))
	})
}

// mapped writes through the memory to which a file is mapped.
type mapped struct {
	memory []byte
	syncs  bool
}

const distance = 1000 // bytes between two numbers

func mapFile(kind string) (mapped, error) {
	file, err := os.OpenFile("/numbers", os.O_RDWR|os.O_CREATE, 0o600)
	if err == nil {
		err = file.Truncate(1 << 20)
	}
	if err == nil {
		err = file.Sync()
	}
	if err != nil {
		return mapped{}, err
	}
	memory, err := unix.Mmap(int(file.Fd()), 0, 1<<20, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	return mapped{memory, kind != "mapped-nosync"}, err
}

func (m mapped) count() (n int, err error) {
	for binary.LittleEndian.Uint64(m.memory[n*distance:]) == uint64(n+1) {
		n++
	}
	return n, nil
}

func (m mapped) add(n int) error {
	binary.LittleEndian.PutUint64(m.memory[n*distance:], uint64(n+1))
	if !m.syncs {
		return nil
	}
	return unix.Msync(m.memory, unix.MS_SYNC)
}
