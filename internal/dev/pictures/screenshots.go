package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"html"
	"image"
	"image/color"
	"image/draw"
	"image/png"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"github.com/windtunnel/windtunnel/internal/base/scratch"
	"github.com/windtunnel/windtunnel/internal/loadtest/browser"
	"github.com/windtunnel/windtunnel/internal/search/demo"
)

// maxBytes is the size limit of a picture. It is low because every download of the module includes the pictures.
const maxBytes = 150_000

// racePicture runs the demo with its default bug, "F4", and shows its HTML report without the side panel.
func racePicture(ctx context.Context) ([]byte, error) {
	clone, err := demo.Open(".")
	if err != nil {
		return nil, err
	}
	faults, err := demo.Select("F4")
	if err != nil {
		return nil, err
	}
	if err := clone.Show(ctx, &demo.Screen{Out: io.Discard}, faults); err != nil {
		return nil, err
	}
	return screenshot(ctx, "out/demo/F4/failure.html", frame{page: 1216, width: 850, height: 490, zoom: 2})
}

// reportPicture shows the top of the HTML report of a sample result.
func reportPicture(ctx context.Context) ([]byte, error) {
	return samplePicture(ctx, "./internal/loadtest/report", "^TestTheSamplePage",
		frame{page: 1180, width: 1180, height: 816, zoom: 1.5})
}

// triagePicture shows the top of the triage report of seven nightly searches.
func triagePicture(ctx context.Context) ([]byte, error) {
	return samplePicture(ctx, "./internal/search/shards", "^TestSevenNights",
		frame{page: 1280, width: 1280, height: 890, zoom: 1.25})
}

// nightsPicture shows the plots of the triage report.
func nightsPicture(ctx context.Context) ([]byte, error) {
	return samplePicture(ctx, "./internal/search/shards", "^TestSevenNights",
		frame{page: 1280, width: 1280, height: 320, zoom: 1.25, fragment: "nights"})
}

// samplePicture shows a part of the page that a test of a package writes with -record.
func samplePicture(ctx context.Context, pkg, pattern string, f frame) ([]byte, error) {
	temporary, err := os.MkdirTemp("", "pictures")
	if err != nil {
		return nil, err
	}
	defer scratch.Remove(temporary)
	page := filepath.Join(temporary, "report.html")
	test := exec.CommandContext(ctx, "go", "test", "-count=1", pkg, "-run="+pattern, "-record="+temporary)
	if output, err := test.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("%w\n%s", err, output)
	}
	return screenshot(ctx, page, f)
}

// frame is the top left part of a page that a screenshot shows, in CSS pixels.
type frame struct {
	page          int // the width for which the page is laid out
	width, height int
	zoom          float64 // pixels of the picture for each CSS pixel
	fragment      string  // the id of the element at the top; empty for the top of the page
}

// screenshot returns a part of an HTML file as a PNG with a border.
func screenshot(ctx context.Context, page string, f frame) ([]byte, error) {
	b, found := browser.Find()
	if !found {
		return nil, errors.New("screenshots need Chromium: apt-get install chromium")
	}
	page, err := filepath.Abs(page)
	if err != nil {
		return nil, err
	}
	temporary, err := os.MkdirTemp("", "pictures")
	if err != nil {
		return nil, err
	}
	defer scratch.Remove(temporary)
	framed, shot := filepath.Join(temporary, "framed.html"), filepath.Join(temporary, "shot.png")
	text := fmt.Sprintf(`<!doctype html><body style="margin:0;zoom:%g">`+
		`<div style="box-sizing:border-box;width:%dpx;height:%dpx;overflow:hidden;border:1px solid %s">`+
		`<iframe style="border:0;width:%dpx;height:%[3]dpx" src="file://%[6]s"></iframe></div>`,
		f.zoom, f.width, f.height, border, f.page, html.EscapeString(page+"#"+f.fragment))
	if err := os.WriteFile(framed, []byte(text), 0o600); err != nil {
		return nil, err
	}
	size := image.Rect(0, 0, int(f.zoom*float64(f.width)), int(f.zoom*float64(f.height)))
	if err := b.Picture(ctx, "file://"+framed, shot, browser.View{Width: size.Dx()}); err != nil {
		return nil, err
	}
	content, err := os.ReadFile(shot)
	if err != nil {
		return nil, err
	}
	picture, err := png.Decode(bytes.NewReader(content))
	if err != nil {
		return nil, err
	}
	return compress(picture, size)
}

// compress encodes a part of a picture with its 256 most frequent colours.
func compress(picture image.Image, part image.Rectangle) ([]byte, error) {
	counts := map[uint32]int{} // by 0xRRGGBB
	for y := range part.Dy() {
		for x := range part.Dx() {
			r, g, b, _ := picture.At(x, y).RGBA()
			counts[r>>8<<16|g>>8<<8|b>>8]++
		}
	}
	frequent := slices.SortedFunc(maps.Keys(counts), func(a, b uint32) int {
		return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a, b))
	})
	var palette color.Palette
	for _, rgb := range frequent[:min(len(frequent), 256)] {
		palette = append(palette, color.RGBA{R: uint8(rgb >> 16), G: uint8(rgb >> 8), B: uint8(rgb), A: 0xff})
	}
	small := image.NewPaletted(part, palette)
	draw.Draw(small, part, picture, part.Min, draw.Src)
	var out bytes.Buffer
	if err := (&png.Encoder{CompressionLevel: png.BestCompression}).Encode(&out, small); err != nil {
		return nil, err
	}
	if out.Len() > maxBytes {
		return nil, fmt.Errorf("%d bytes, must be at most %d: show a smaller part", out.Len(), maxBytes)
	}
	return out.Bytes(), nil
}
