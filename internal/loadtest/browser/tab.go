package browser

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/scratch"
)

// Window is a running browser that a test controls by the DevTools protocol. It and its tabs are safe for concurrent
// use, and make one call at a time. It does not work on Windows, where a child inherits no further pipes.
type Window struct {
	ctx  context.Context
	stop func()

	mu        sync.Mutex // held during a call
	commands  *os.File
	responses *bufio.Reader
	calls     int // the number of calls so far, which is the ID of the latest
}

// Start starts the browser, which ends with ctx. The caller must call Close.
func (b Browser) Start(ctx context.Context) (_ *Window, err error) {
	profile, err := os.MkdirTemp("", "browser")
	if err != nil {
		return nil, err
	}
	theirCommands, commands, err1 := os.Pipe()
	responses, theirResponses, err2 := os.Pipe()
	ctx, cancel := context.WithCancel(ctx)
	command := b.command(ctx, profile, "--remote-debugging-pipe", "about:blank")
	command.ExtraFiles = []*os.File{theirCommands, theirResponses}
	command.Cancel, command.WaitDelay = commands.Close, 10*time.Second // The browser and its children exit on EOF.
	if err = errors.Join(err1, err2); err == nil {
		err = command.Start()
	}
	theirCommands.Close()
	theirResponses.Close()
	context.AfterFunc(ctx, func() { responses.Close() })
	w := &Window{ctx: ctx, commands: commands, responses: bufio.NewReader(responses), stop: func() {
		cancel()
		_ = command.Wait()
		commands.Close()
		_ = scratch.Remove(profile)
	}}
	if err != nil {
		w.Close()
		return nil, fmt.Errorf("%s: %w", b.path, err)
	}
	return w, nil
}

// Close ends the browser.
func (w *Window) Close() { w.stop() }

// arguments are the parameters of a method of the protocol.
type arguments map[string]any

// call calls a method of the protocol, and decodes its result. session is a tab's session, or "" for the browser
// itself. It ignores events.
func (w *Window) call(session, method string, params arguments, result any) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.calls++
	request, err := json.Marshal(struct {
		ID      int       `json:"id"`
		Session string    `json:"sessionId,omitempty"`
		Method  string    `json:"method"`
		Params  arguments `json:"params,omitempty"`
	}{w.calls, session, method, params})
	if err == nil {
		_, err = w.commands.Write(append(request, 0))
	}
	for err == nil {
		var message []byte
		response := struct {
			ID     int
			Result json.RawMessage
			Error  struct{ Message string }
		}{}
		if message, err = w.responses.ReadBytes(0); err == nil {
			err = json.Unmarshal(message[:len(message)-1], &response)
		}
		switch {
		case err != nil, response.ID != w.calls:
		case response.Error.Message != "":
			err = errors.New(response.Error.Message)
		default:
			return json.Unmarshal(response.Result, result)
		}
	}
	return fmt.Errorf("browser: %s: %w", method, err)
}

// Tab shows one page.
type Tab struct {
	window  *Window
	session string
}

// Open begins to load a page in a new tab of a size in CSS pixels.
func (w *Window) Open(url string, width, height int) (*Tab, error) {
	var ids struct{ TargetID, SessionID string }
	if err := w.call("", "Target.createTarget", arguments{"url": "about:blank"}, &ids); err != nil {
		return nil, err
	}
	err := w.call("", "Target.attachToTarget", arguments{"targetId": ids.TargetID, "flatten": true}, &ids)
	if err != nil {
		return nil, err
	}
	t := &Tab{w, ids.SessionID}
	size := arguments{"width": width, "height": height, "deviceScaleFactor": 1, "mobile": false}
	return t, errors.Join(t.call("Emulation.setDeviceMetricsOverride", size),
		t.call("Page.navigate", arguments{"url": url}))
}

func (t *Tab) call(method string, params arguments) error {
	return t.window.call(t.session, method, params, &struct{}{})
}

// Eval returns the value of a JavaScript expression as a string.
func (t *Tab) Eval(expression string) (string, error) {
	var r struct {
		Result           struct{ Value, Description string }
		ExceptionDetails *struct{}
	}
	err := t.window.call(t.session, "Runtime.evaluate", arguments{"expression": "String(" + expression + ")"}, &r)
	if err == nil && r.ExceptionDetails != nil {
		err = fmt.Errorf("browser: %s: %s", expression, r.Result.Description)
	}
	return r.Result.Value, err
}

// Await waits until a JavaScript expression is true. It ignores errors of the expression, which occur while the page
// loads.
func (t *Tab) Await(expression string) error {
	for shown := ""; ; {
		if value, _ := t.Eval("!!(" + expression + ")"); value == "true" {
			return nil
		}
		if text, err := t.Eval("document.body.innerText"); err == nil {
			shown = text
		}
		select {
		case <-time.After(100 * time.Millisecond):
		case <-t.window.ctx.Done():
			return fmt.Errorf("browser: %s has not become true; the page shows:\n%s", expression, shown)
		}
	}
}

// Click presses the left button of the mouse on the first element that a CSS selector finds, calls whilePressed,
// and releases the button at the same place.
func (t *Tab) Click(selector string, whilePressed func()) error {
	var x, y float64
	place, err := t.Eval(fmt.Sprintf(`(e => (e.scrollIntoView({block: "center"}), r = e.getBoundingClientRect(),
		[r.x + r.width / 2, r.y + r.height / 2]))(document.querySelector(%q))`, selector))
	if err == nil {
		_, err = fmt.Sscanf(place, "%f,%f", &x, &y)
	}
	if err != nil {
		return err
	}
	mouse := func(kind string) error {
		return t.call("Input.dispatchMouseEvent",
			arguments{"type": kind, "x": x, "y": y, "button": "left", "clickCount": 1})
	}
	err = mouse("mousePressed")
	whilePressed()
	return errors.Join(err, mouse("mouseReleased"))
}

// Screenshot writes a screenshot of the tab to a file.
func (t *Tab) Screenshot(file string) error {
	var picture struct{ Data []byte }
	if err := t.call("Page.bringToFront", nil); err != nil {
		return err
	}
	if err := t.window.call(t.session, "Page.captureScreenshot", nil, &picture); err != nil {
		return err
	}
	return os.WriteFile(file, picture.Data, 0o644)
}
