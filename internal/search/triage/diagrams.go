package triage

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"io"
	"os"
	"regexp"
)

// Limits of the diagrams within a report. A diagram that exceeds them is not embedded: the report links to its file.
const (
	maxPackedBytes  = 12 << 20 // of all diagrams, compressed
	maxDiagramBytes = 32 << 20 // of one diagram, uncompressed
)

// diagrams holds the diagrams of findings, compressed. A diagram is an HTML page that shows a failing run. All pages
// have the same styles and scripts, so each page is cut into parts, and equal parts are stored once.
type diagrams struct {
	Parts [][]byte         `json:"parts"` // gzip
	Pages map[string][]int `json:"pages"` // the indexes of the parts of each finding's page

	index map[[sha256.Size]byte]int
	room  int // bytes left for further parts
}

var partBoundary = regexp.MustCompile(`</?(?:script|style)`)

// packDiagrams reads the diagrams of findings in their order, until their compressed size reaches room bytes. omitted
// has the IDs of the findings whose diagram exists and is not included.
func packDiagrams(findings []Finding, room int) (packed diagrams, omitted map[string]bool) {
	packed = diagrams{Pages: map[string][]int{}, index: map[[sha256.Size]byte]int{}, room: room}
	omitted = map[string]bool{}
	for _, f := range findings {
		info, err := os.Stat(f.DiagramPath)
		if err != nil {
			continue
		}
		if packed.room > 0 && info.Size() <= maxDiagramBytes {
			if page, err := os.ReadFile(f.DiagramPath); err == nil {
				packed.add(f.ID, string(page))
				continue
			}
		}
		omitted[f.ID] = true
	}
	return packed, omitted
}

func (d *diagrams) add(id, page string) {
	from := 0
	for _, boundary := range append(partBoundary.FindAllStringIndex(page, -1), []int{len(page)}) {
		part := page[from:boundary[0]]
		from = boundary[0]
		hash := sha256.Sum256([]byte(part))
		if _, known := d.index[hash]; !known {
			compressed := compress(part)
			d.index[hash], d.Parts, d.room = len(d.Parts), append(d.Parts, compressed), d.room-len(compressed)
		}
		d.Pages[id] = append(d.Pages[id], d.index[hash])
	}
}

func compress(text string) []byte {
	var compressed bytes.Buffer
	w := gzip.NewWriter(&compressed)
	_, _ = io.WriteString(w, text) // A buffer cannot fail.
	_ = w.Close()
	return compressed.Bytes()
}
