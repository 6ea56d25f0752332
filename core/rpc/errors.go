package rpc

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core"
)

// Code is the reason for a refusal. It is an error: a handler may return one as it is, and errors.Is(err,
// rpc.Busy) finds it in a call's error. Codes from FirstOwn on are for applications.
type Code uint16

// A definite code tells the caller that the request had no effect, so a handler may return it only in that case. After
// an indefinite code, the request may have taken effect.
const (
	Invalid       Code = 1 + iota // definite: the request is wrong, and repeating it does not help
	NotFound                      // definite: the object that the request names does not exist here
	Conflict                      // definite: the request contradicts the current state
	Busy                          // definite: no capacity now; a later request may succeed
	NotOwner                      // definite: another node is responsible
	UnknownMethod                 // definite: no such method here
	Internal                      // indefinite: the handler failed
	Deadline                      // indefinite: the deadline passed before the handler finished
	Cancelled                     // indefinite: the handler was cancelled
	NotPermitted                  // definite: the caller's certificate does not allow it
	StandBy                       // definite: this node does not lead now; another one may
	FirstOwn      Code = 64       // the first code for applications; all their codes are indefinite
)

// Definite reports whether this code means that the request had no effect.
func (c Code) Definite() bool {
	return c >= Invalid && c <= UnknownMethod || c == NotPermitted || c == StandBy
}

func (c Code) Error() string {
	names := [...]string{"", "invalid", "not found", "conflict", "busy", "not owner", "unknown method",
		"internal error", "deadline exceeded", "cancelled", "not permitted", "stands by"}
	if c > 0 && int(c) < len(names) {
		return names[c]
	}
	return fmt.Sprintf("code %d", uint16(c))
}

// RemoteError is a peer's refusal of a request. A handler returns one (see Errorf) to choose its code and text.
type RemoteError struct {
	Code   Code
	Detail string // for users; only the first 1,024 bytes are sent
	// RetryAfter is how long the caller must wait before it repeats a request that was refused as Busy, at most a
	// minute. 0: the caller decides. RetryPolicy.Call respects it.
	RetryAfter time.Duration
}

// maxRetryAfter bounds RemoteError.RetryAfter, whatever a peer sends.
const maxRetryAfter = time.Minute

// Errorf returns a *RemoteError.
func Errorf(code Code, format string, args ...any) error {
	return &RemoteError{Code: code, Detail: fmt.Sprintf(format, args...)}
}

func (e *RemoteError) Error() string {
	if e.Detail == "" {
		return e.Code.Error()
	}
	return e.Code.Error() + ": " + e.Detail
}

// Unwrap returns the code.
func (e *RemoteError) Unwrap() error { return e.Code }

// ErrTooManyCalls says that Config.CallsOut calls are already waiting for their replies.
var ErrTooManyCalls = errors.New("too many calls in flight")

// CallError is the error of a call that got no reply.
type CallError struct {
	To       core.Address
	Method   string
	Definite bool  // the request certainly had no effect
	Cause    error // the peer's *RemoteError, a *core.SendError, the cause of ctx, ...
}

// Error returns one sentence. It returns the text of a core.UnreachableError unchanged, because that text already names
// the peer.
func (e *CallError) Error() string {
	switch cause := e.Cause.(type) { //nolint:errorlint // a wrapper's text must be kept
	case *core.SendError:
		if unreachable, ok := errors.AsType[*core.UnreachableError](cause); ok {
			return unreachable.Error()
		}
		return fmt.Sprintf("call %s of %s: %v", e.Method, e.To, cause.Cause)
	case *RemoteError:
		return fmt.Sprintf("call %s of %s: %v", e.Method, e.To, cause)
	}
	if errors.Is(e.Cause, context.DeadlineExceeded) {
		return fmt.Sprintf("call %s of %s: no response in time", e.Method, e.To)
	}
	return fmt.Sprintf("call %s of %s: %v", e.Method, e.To, e.Cause)
}

// Unwrap returns the cause.
func (e *CallError) Unwrap() error { return e.Cause }

// Is matches core.ErrDefinite or core.ErrIndefinite.
func (e *CallError) Is(target error) bool {
	if e.Definite {
		return target == core.ErrDefinite
	}
	return target == core.ErrIndefinite
}

// retryAfter returns the wait that an error requires before the request is repeated.
func retryAfter(err error) time.Duration {
	var remote *RemoteError
	if errors.As(err, &remote) && remote.Code == Busy {
		return remote.RetryAfter
	}
	return 0
}

// refusalOf returns the code and the text that are sent for a handler's error. If the handler made a call that a
// peer refused, the peer's code is not passed on: it says whether that call had an effect, not whether this
// request had one.
func refusalOf(err error) (Code, string) {
	var (
		remote *RemoteError
		code   Code
		call   *CallError
	)
	own := !errors.As(err, &call)
	switch detail := err.Error(); {
	case own && errors.As(err, &remote) && remote.Code != 0:
		if err == error(remote) { //nolint:errorlint // is it that error itself, unwrapped?
			detail = remote.Detail
		}
		return remote.Code, detail
	case own && errors.As(err, &code) && code != 0:
		if err == error(code) { //nolint:errorlint // as above
			detail = ""
		}
		return code, detail
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, core.ErrElapsed), errors.Is(err, Deadline):
		return Deadline, detail
	case errors.Is(err, context.Canceled), errors.Is(err, Cancelled):
		return Cancelled, detail
	default:
		return Internal, detail
	}
}
