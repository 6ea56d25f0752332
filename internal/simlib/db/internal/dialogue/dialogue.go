// Package dialogue tests the protocol of a database with what a client and a server send in turns.
//
// The client has the first turn, which is empty if the server speaks first. Decode shows what a report would make of
// the turns, however the network splits them. Damage checks that malformed traffic causes no panic and no unprintable
// text; it does not check what else such traffic is read as.
//
//simvet:outside it serves tests
package dialogue

import (
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
	"github.com/windtunnel/windtunnel/internal/simlib/db/sqltext"
)

// Decode returns a line for each transaction in a dialogue. Each turn is delivered in pieces of size bytes.
func Decode(d *dbwire.Database, turns []string, size int) (lines []string) {
	log := dbwire.Log{Database: d}
	for turn, text := range turns {
		for piece := range slices.Chunk([]byte(text), size) {
			if turn%2 == 0 {
				log.Request(1, "app", piece, time.Duration(turn))
			} else {
				log.Reply(1, piece, time.Duration(turn))
			}
		}
	}
	dbwire.FindAnomalies(log.Transactions)
	for _, t := range log.Transactions {
		line := fmt.Sprint(t.Committed)
		for _, s := range t.Statements {
			line += " | " + s.Text + " → " + s.Result
		}
		lines = append(lines, line)
	}
	return lines
}

// Damage decodes copies of a dialogue, each with three random bytes replaced by bytes of alphabet. It returns an error
// if a decoded line is not printable.
func Damage(d *dbwire.Database, original []string, alphabet string, copies int) error {
	random := rand.New(rand.NewPCG(1, uint64(crc32.ChecksumIEEE(fmt.Append(nil, original)))))
	for range copies {
		turns := slices.Clone(original)
		for range 3 {
			if turn := random.IntN(len(turns)); turns[turn] != "" {
				damaged := []byte(turns[turn])
				damaged[random.IntN(len(damaged))] = alphabet[random.IntN(len(alphabet))]
				turns[turn] = string(damaged)
				// The results do not matter: these functions and the tracker below, which pairs replies with requests,
				// must only not panic.
				d.Classify(damaged, damaged)
				d.EndsSetup(&dbwire.Setup{}, damaged, false)
			}
		}
		if d.NewTracker != nil {
			track := d.NewTracker()
			for turn := range turns {
				d.Classify(track([]byte(turns[turn]), turn%2 == 0), []byte(turns[turn]))
			}
		}
		if lines := Decode(d, turns, 1000); !sqltext.IsText(fmt.Append(nil, lines)) {
			return fmt.Errorf("%q gives %q", turns, lines)
		}
	}
	return nil
}
