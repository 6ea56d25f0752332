// Package browser shows pages in headless Chromium, for tests and for pictures of what users see.
//
//	b, found := browser.Find()
//	b.Picture(ctx, url, "report.png", browser.View{Width: 390, Dark: true})
//	b.Text(ctx, url, time.Second)
//	window, err := b.Start(ctx)     for a test that clicks, and waits for changes
//
// The browser can reach 127.0.0.1 and files only: it resolves no names, and its own traffic is turned off. If no
// browser is installed, there are no pictures, and tests skip the checks that need one.
//
//simvet:outside it runs a browser
package browser

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"image"
	"image/png"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/scratch"
)

// Browser is an installed browser.
type Browser struct{ path string }

// View has the settings with which a page is rendered.
type View struct {
	Width int // in CSS pixels
	Dark  bool
}

// Find returns the browser of this machine, if it has one.
func Find() (b Browser, found bool) {
	for _, name := range []string{"chromium", "chromium-browser", "google-chrome", "google-chrome-stable", "chrome"} {
		if path, err := exec.LookPath(name); err == nil {
			return Browser{path}, true
		}
	}
	return Browser{}, false
}

// maxHeight is the height of the window: a page that is longer is cut off.
const maxHeight = 12000

// Picture writes a picture of the whole page.
func (b Browser) Picture(ctx context.Context, url, file string, v View) error {
	scheme := "--blink-settings=preferredColorScheme=1"
	if v.Dark {
		scheme = "--blink-settings=preferredColorScheme=0"
	}
	screenshot := filepath.Join(filepath.Dir(file), "."+filepath.Base(file))
	defer os.Remove(screenshot)
	_, err := b.run(ctx, scheme, "--screenshot="+screenshot,
		fmt.Sprintf("--window-size=%d,%d", v.Width, maxHeight), url)
	if err != nil {
		return err
	}
	data, err := os.ReadFile(screenshot)
	if err != nil {
		return fmt.Errorf("%s took no picture: %w", b.path, err)
	}
	return crop(data, file)
}

// Text returns the page as HTML, as it is after its scripts have run for the given time.
func (b Browser) Text(ctx context.Context, url string, after time.Duration) (string, error) {
	return b.run(ctx, fmt.Sprintf("--timeout=%d", after.Milliseconds()), "--dump-dom", url)
}

// PDF prints the page.
func (b Browser) PDF(ctx context.Context, url, file string) error {
	_, err := b.run(ctx, "--no-pdf-header-footer", "--print-to-pdf="+file, url)
	return err
}

func (b Browser) command(ctx context.Context, profile string, args ...string) *exec.Cmd {
	return exec.CommandContext(ctx, b.path, append([]string{
		"--headless", "--no-sandbox", "--disable-gpu", "--hide-scrollbars", "--no-first-run", "--disable-sync",
		"--disable-background-networking", "--disable-component-update", "--disable-default-apps", "--no-proxy-server",
		"--disable-domain-reliability", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
		"--user-data-dir=" + profile,
	}, args...)...)
}

func (b Browser) run(ctx context.Context, args ...string) (string, error) {
	profile, err := os.MkdirTemp("", "browser")
	if err != nil {
		return "", err
	}
	defer scratch.Remove(profile)
	var out, problems bytes.Buffer
	command := b.command(ctx, profile, args...)
	command.Stdout, command.Stderr = &out, &problems
	command.WaitDelay = time.Second
	if err := command.Run(); err != nil && !errors.Is(err, exec.ErrWaitDelay) {
		return "", fmt.Errorf("%s: %w\n%s", b.path, err, problems.Bytes())
	}
	return out.String(), nil
}

// margin is how many rows of empty pixels crop keeps at the bottom.
const margin = 16

// crop writes a picture without the empty rows at its end.
func crop(data []byte, file string) error {
	picture, err := png.Decode(bytes.NewReader(data))
	if err != nil {
		return err
	}
	box := picture.Bounds()
	empty := func(y int) bool {
		for x := box.Min.X; x < box.Max.X; x++ {
			if picture.At(x, y) != picture.At(box.Min.X, box.Max.Y-1) {
				return false
			}
		}
		return true
	}
	for box.Dy() > 1 && empty(box.Max.Y-1) {
		box.Max.Y--
	}
	box.Max.Y = min(box.Max.Y+margin, picture.Bounds().Max.Y)
	part, can := picture.(interface {
		SubImage(r image.Rectangle) image.Image
	})
	if can {
		picture = part.SubImage(box)
	}
	var out bytes.Buffer
	if err := png.Encode(&out, picture); err != nil {
		return err
	}
	return os.WriteFile(file, out.Bytes(), 0o644)
}
