package sqlitefile

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

const smallPage = 512

// smallImage returns a database with one table, whose tree has an inner page and an overflow page.
func smallImage() Image {
	text := func(s string) Value { return Value{Type: Text, Bytes: s} }
	m := make(Image, 2*smallPage)
	copy(m, Magic)
	be.PutUint16(m[pageSizeField:], smallPage)
	m.writeTree(1, [][]Value{{
		text("table"), text("t"), text("t"), {Type: Integer, Integer: 2},
		text("CREATE TABLE t (id INTEGER PRIMARY KEY, a REAL DEFAULT -1, FOREIGN KEY (a) REFERENCES [t])"),
	}})
	m.writeTree(2, [][]Value{{{}, text(strings.Repeat("x", 450))}, {{}, text(strings.Repeat("y", 600))}, {{}}})
	return m
}

func TestAnUnreadableFileGivesAnErrorThatSaysWhy(t *testing.T) {
	tables, err := smallImage().Tables()
	require.NoError(t, err)
	require.Equal(t, []Value{{Type: Integer, Integer: 3}, {Type: Real, Real: -1}}, tables[0].Rows[2])

	_, err = Files{Main: []byte(strings.Repeat("encrypted", 100))}.Committed()
	require.ErrorIs(t, err, ErrNoDatabase)
	_, err = Files{Main: smallImage()[:700]}.Committed()
	require.ErrorIs(t, err, errDamaged)
	cyclic := smallImage()
	cyclic.setField(smallPage+leafHeader, 2)
	_, err = cyclic.Tables()
	require.ErrorIs(t, err, errDamaged)
}

// The input overwrites the start of a database, its write-ahead log and its journal, laid end to end. The bytes after
// the input stay as they were, so the files keep valid lengths.
func FuzzDamagedFilesGiveAnErrorOrRows(f *testing.F) {
	m := smallImage()
	m.setField(pagesField, uint32(len(m)/smallPage))
	journal := append([]byte(journalMagic), []byte{3: 1, 11: 5, 15: 32, 18: 2, 23: 0, 27: 9}...)
	whole := slices.Concat(m, m.logOfFirstPage(), journal, make([]byte, smallPage+4))
	for at := 0; at < len(whole); at += 1 + at/64 {
		damaged := slices.Clone(whole)
		damaged[at] ^= byte(1 + 37*at)
		f.Add([]byte(damaged))
	}
	need.AddSeeds(f, []byte(whole))
	f.Fuzz(func(t *testing.T, input []byte) {
		input = slices.Concat(input, whole[min(len(input), len(whole)):])
		end := len(m) + logHeaderSize + frameHeaderSize + smallPage
		for _, files := range []Files{
			{Main: input[:len(m)]}, {Main: input[:len(m)], Log: input[len(m):end], Journal: input[end:]},
		} {
			image, err := files.Committed()
			if err != nil {
				continue
			}
			tables, err := image.Tables()
			for _, table := range tables {
				for _, row := range table.Rows {
					require.Len(t, row, len(table.Columns))
				}
			}
			if shifted, notShifted := image.WithShiftedRowIDs(); err == nil {
				require.NoError(t, notShifted)
				_, _ = files.Replaced(shifted) // Replaced must not panic.
			}
		}
	})
}
