package main

import (
	"bytes"
	"fmt"
	"html"
)

const (
	border = "#c4cad1"
	ink    = "#1c2128" // the colour of text
	faint  = "#5c6670" // the colour of arrows and secondary text
)

// tone is the colours of a box.
type tone struct{ fill, stroke string }

var (
	blue   = tone{"#dbeafe", "#0b5cad"}
	green  = tone{"#dff3e6", "#1f6f43"}
	orange = tone{"#ffedd0", "#8a4b00"}
	red    = tone{"#fbe9e7", "#b3261e"}
	grey   = tone{"#f5f6f8", "#8b949e"}
)

// canvas collects the elements of an SVG file. Lengths are pixels from the top left corner.
type canvas struct{ bytes.Buffer }

// newCanvas begins a picture on a white card. title describes it to screen readers.
func newCanvas(width, height int, title string) *canvas {
	c := &canvas{}
	c.add(`<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" viewBox="0 0 %[1]d %[2]d" role="img" `+
		`font-family="system-ui, sans-serif" text-anchor="middle">`, width, height)
	c.add(`<title>%s</title>`, html.EscapeString(title))
	c.add(`<marker id="head" viewBox="0 0 10 10" refX="9" refY="5" markerWidth="6" markerHeight="6" orient="auto">`+
		`<path d="M0 0L10 5L0 10z" fill="%s"/></marker>`, faint)
	c.add(`<rect x="0.5" y="0.5" width="%d" height="%d" rx="8" fill="#fff" stroke="%s"/>`, width-1, height-1, border)
	return c
}

func (c *canvas) add(format string, args ...any) { fmt.Fprintf(c, format+"\n", args...) }

func (c *canvas) end() []byte {
	c.add(`</svg>`)
	return c.Bytes()
}

// title writes a bold line, centered on x.
func (c *canvas) title(x, y int, colour, text string) {
	c.add(`<text x="%d" y="%d" font-size="14" font-weight="600" fill="%s">%s</text>`,
		x, y, colour, html.EscapeString(text))
}

const lineHeight = 17

// note writes lines of small text, centered on x.
func (c *canvas) note(x, y int, colour string, lines ...string) {
	for i, line := range lines {
		c.add(`<text x="%d" y="%d" font-size="12" fill="%s">%s</text>`,
			x, y+i*lineHeight, colour, html.EscapeString(line))
	}
}

func (c *canvas) rect(x, y, width, height int, t tone) {
	c.add(`<rect x="%d" y="%d" width="%d" height="%d" rx="6" fill="%s" stroke="%s"/>`,
		x, y, width, height, t.fill, t.stroke)
}

// box draws a rectangle with a title and further lines in its middle.
func (c *canvas) box(x, y, width, height int, t tone, title string, lines ...string) {
	c.rect(x, y, width, height, t)
	top := y + (height-len(lines)*lineHeight)/2 + 5
	c.title(x+width/2, top, ink, title)
	c.note(x+width/2, top+lineHeight+1, ink, lines...)
}

func (c *canvas) arrow(x1, y1, x2, y2 int) {
	c.add(`<path d="M%d %dL%d %d" stroke="%s" stroke-width="1.5" marker-end="url(#head)"/>`, x1, y1, x2, y2, faint)
}
