package storage

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"

	"github.com/windtunnel/windtunnel/core/ledger"
)

// newVariedLedger returns the folder of a ledger with records of many sizes, after many commits.
func newVariedLedger(t *testing.T, random *rand.Rand) string {
	t.Helper()
	folder := t.TempDir()
	f, err := Open(folder)
	require.NoError(t, err)
	f.db.NoSync = true
	token, err := f.Claim(t.Context())
	require.NoError(t, err)
	for range 20 {
		var changes []ledger.Change
		for range 60 {
			changes = append(changes, ledger.Change{
				Key: fmt.Sprintf("record/%04d", random.IntN(2000)), Delete: random.IntN(3) == 0,
				Value: make([]byte, random.IntN(4)*random.IntN(5000)),
			})
		}
		require.NoError(t, f.Commit(t.Context(), token, changes))
	}
	require.NoError(t, f.Close())
	return folder
}

// "The check" is checkStructure, which examines the pages of a ledger file before bbolt opens it.
func TestTheCheckAndBboltBothAcceptIntactFiles(t *testing.T) {
	for seed := range uint64(3) {
		folder := newVariedLedger(t, rand.New(rand.NewPCG(seed, 0)))
		f, err := OpenStopped(folder)
		require.NoError(t, err)
		require.NoError(t, f.db.View(func(tx *bbolt.Tx) error {
			for err := range tx.Check() {
				return err
			}
			return nil
		}))
		require.NoError(t, f.Close())
	}
}

// Without the check, bbolt could loop for ever on a file with a damaged page, and take all memory.
func TestAChangedByteInEachPageIsDetected(t *testing.T) {
	folder := newVariedLedger(t, rand.New(rand.NewPCG(1, 0)))
	path := filepath.Join(folder, FileName)
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	for page := 2; page < len(text)/os.Getpagesize(); page++ {
		text[page*os.Getpagesize()+15] = 'a'
	}
	require.NoError(t, os.WriteFile(path, text, 0o600))
	for _, open := range []func(string) (*File, error){Open, OpenStopped} {
		_, err = open(folder)
		require.ErrorContains(t, err, path+" is damaged: ")
	}
	require.ErrorContains(t, Compact(folder), "is damaged")
}

// After a random change of one byte, either the file is refused or bbolt can read it.
func TestDamageIsFoundOrHarmless(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	folder := newVariedLedger(t, random)
	require.NoError(t, Compact(folder)) // few pages are free
	path := filepath.Join(folder, FileName)
	whole, err := os.ReadFile(path)
	require.NoError(t, err)
	found, opened, size := 0, 0, os.Getpagesize()
	for head := 2 * size; head < len(whole); head += size {
		if byteOrder.Uint64(whole[head:]) != uint64(head/size) {
			continue // an overflow page
		}
		text := append([]byte(nil), whole...)
		at := head + random.IntN(64)
		text[at] ^= byte(1 + random.IntN(255))
		if checkStructure(bytes.NewReader(text), int64(len(text))) != nil {
			found++
			continue
		}
		opened++
		if opened > 20 {
			continue // opening a file is slow, so only the first 20 are opened
		}
		require.NoError(t, os.WriteFile(path, text, 0o600))
		f, err := OpenStopped(folder)
		require.NoError(t, err, "byte %d", at)
		require.NoError(t, f.Read(context.Background(), func(string, []byte) error { return nil }), "byte %d", at)
		require.NoError(t, f.Close())
	}
	require.Greater(t, found, 20)
}
