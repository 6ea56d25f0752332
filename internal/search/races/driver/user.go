package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"html"
	"log/slog"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/load"
	loadhttp "github.com/windtunnel/windtunnel/core/load/http"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/search/races/journey"
	"github.com/windtunnel/windtunnel/internal/simlib/db/equivalence"
	"github.com/windtunnel/windtunnel/internal/simlib/db/standin"
)

// user sends the steps of one journey. It uses the HTTP client of the load tester, so a job file has the same meaning
// in windtunnel races as in a load test.
type user struct {
	*journey.Scope
	cookies       jar
	secondCookies jar // the cookies of the second browser, which has a session of its own
	secrets       []load.Value
	// sent has the request bodies of the user's steps so far, and received has the responses.
	sent     [][]byte
	received []loadhttp.Answer
}

// newUser returns a user before the first step of a journey.
func newUser(j journey.Journey, shared map[string]load.Value) *user {
	return &user{Scope: journey.NewScope(j, shared), secrets: j.Secrets}
}

func (u *user) clone() *user {
	return &user{
		u.Clone(), slices.Clone(u.cookies), slices.Clone(u.secondCookies), u.secrets, slices.Clip(u.sent),
		slices.Clip(u.received),
	}
}

// jarOf returns the cookies of the browser that sends a step.
func (u *user) jarOf(step journey.Step) *jar {
	if step.InSecondBrowser() {
		return &u.secondCookies
	}
	return &u.cookies
}

// asClientOf returns what the user knows when it sends the requests of some steps.
func (u *user) asClientOf(steps []journey.Step, requests []load.Target) equivalence.Client {
	c := equivalence.Client{OnlyReads: true}
	c.LogsIn = !slices.ContainsFunc(steps, func(s journey.Step) bool { return !s.AsksForCredential() })
	for i, body := range u.sent {
		c.Sent, c.Received = append(c.Sent, u.mask(string(body))), append(c.Received, u.mask(textOf(u.received[i])))
		c.Headers = append(c.Headers, u.headerOf(u.received[i]))
		if form, err := url.ParseQuery(string(body)); err == nil {
			for name := range form {
				c.Sent = append(c.Sent, u.mask(form.Get(name)))
			}
		}
	}
	c.Headers = append(c.Headers, u.headerOf(loadhttp.Answer{}, u.cookies...))
	for _, r := range requests {
		c.Requests = append(c.Requests, r.URL, string(r.Body))
		c.OnlyReads = c.OnlyReads && standin.IsSafe(r.Method)
	}
	return c
}

func (u *user) mask(text string) string { return load.Target{Secrets: u.secrets}.Mask(text) }

// sendStep sends a step that must pass its checks, and keeps its values and cookies. route selects the instance of the
// service that gets the request; it is an entry of load.Target.Resolve.
func (u *user) sendStep(step journey.Step, route string) error {
	request, err := u.Fill(step)
	if err != nil {
		return err
	}
	answer, err := send(request, route, u.jarOf(step))
	if err != nil {
		return err
	}
	if answer.Outcome != stats.OK {
		return errors.New(strings.TrimSuffix(fmt.Sprintf("%.300s, %s", u.errorText(answer), answer.Cause), ", "))
	}
	u.NoteStatus(step, answer.Status)
	u.sent, u.received = append(u.sent, request.Body), append(u.received, answer)
	extractor, err := loadhttp.NewExtractor(request.Provide)
	if err != nil {
		return err
	}
	for _, v := range extractor.From(answer) {
		u.Provide(step, v)
	}
	return nil
}

// sendInGroup sends a request as cluster.HTTP does. Its checks do not apply, as it is compared with serial runs, and
// its cookies are not kept, as the other requests of the group are already on their way.
func (u *user) sendInGroup(step journey.Step, request load.Target, route string) equivalence.Response {
	request.Checks = nil
	cookies := slices.Clone(*u.jarOf(step))
	answer, err := send(request, route, &cookies)
	r := equivalence.Response{Outcome: equivalence.Responded, Status: answer.Status}
	switch code := answer.Status; {
	case errors.Is(err, errNoResponse): // The service listens, so its handler has panicked or hangs.
		return equivalence.Response{Outcome: equivalence.Errored, Text: u.mask(err.Error())}
	case err != nil:
		return equivalence.Response{Outcome: equivalence.Unknown, Text: u.mask(err.Error())}
	case code >= http.StatusInternalServerError:
		r.Outcome, r.Text = equivalence.Errored, "status "+u.errorText(answer)
	case code == http.StatusConflict, code == http.StatusTooManyRequests:
		r.Outcome, r.Text = equivalence.Declined, "status "+u.errorText(answer)
	case code >= http.StatusBadRequest:
		r.Outcome, r.Text = equivalence.Rejected, u.mask(textOf(answer))
	default:
		r.Text = u.mask(textOf(answer))
	}
	r.Header = u.headerOf(answer, cookies[len(*u.jarOf(step)):]...)
	return r
}

// headerOf returns the headers of a response as sorted lines, for equivalence.Response.Header. It includes the further
// cookies, which a redirect may have set.
func (u *user) headerOf(a loadhttp.Answer, further ...setCookies) string {
	var lines []string
	for name, values := range a.Header {
		for _, value := range values {
			lines = append(lines, name+": "+value+"\n")
		}
	}
	for _, set := range further {
		for _, cookie := range set.cookies {
			lines = append(lines, "Set-Cookie: "+cookie.Name+"="+cookie.Value+"\n")
		}
	}
	slices.Sort(lines)
	return u.mask(strings.Join(lines, ""))
}

func (u *user) errorText(a loadhttp.Answer) string {
	text := u.mask(textOf(a)) // Mask first: a truncated secret would not be recognized.
	if strings.Contains(a.Header.Get("Content-Type"), "html") {
		return visibleText(text)
	}
	return text
}

func textOf(a loadhttp.Answer) string {
	body := a.Decoded()
	if body == nil {
		body = a.Body
	}
	return strings.TrimSpace(fmt.Sprintf("%d %s", a.Status, body))
}

// visibleText returns the words of an HTML page.
func visibleText(page string) string {
	markup := regexp.MustCompile(`(?is)<style\b.*?</style>|<script\b.*?</script>|<!--.*?-->|</?[a-z!][^>]*>`)
	return strings.Join(strings.Fields(html.UnescapeString(markup.ReplaceAllString(page, " "))), " ")
}

var errNoResponse = errors.New("no response")

// send sends a request once, on a new connection. The error means that there is no response.
func send(t load.Target, route string, cookies *jar) (loadhttp.Answer, error) {
	t.Resolve, t.Proxy, t.Retries, t.NoKeepAlive = []string{route}, "", 0, true
	t.Timeout = max(t.Timeout, time.Minute) // The search may delay the service for seconds.
	if err := t.ValidateFilled(); err != nil {
		return loadhttp.Answer{}, err
	}
	request, err := loadhttp.NewRequest(t)
	if err != nil {
		return loadhttp.Answer{}, err
	}
	env := clock{began: time.Now()}
	client, err := loadhttp.NewClient(context.Background(), env, loadhttp.Config{})
	if err != nil {
		return loadhttp.Answer{}, err
	}
	defer client.Close()
	answer := client.Do(loadhttp.Call{Request: request, Planned: env.Now(), Keep: loadhttp.MaxKept, Jar: cookies})
	if answer.Status == 0 || answer.Outcome != stats.OK && answer.Outcome != stats.Failed {
		return answer, fmt.Errorf("%w: %w", errNoResponse, cmp.Or(answer.Err, errors.New(answer.Cause)))
	}
	return answer, nil
}

// clock has the parts of core.Env that a client uses.
type clock struct {
	core.Env
	began time.Time
}

// Now implements core.Env.
func (c clock) Now() core.Instant { return core.Instant(time.Since(c.began)) }

// Log implements core.Env.
func (clock) Log() *slog.Logger { return slog.New(slog.DiscardHandler) }

// jar is a cookie jar that can be copied. It keeps what responses have set.
type jar []setCookies

type setCookies struct {
	url     *url.URL
	cookies []*http.Cookie
}

// SetCookies implements http.CookieJar.
func (j *jar) SetCookies(u *url.URL, cookies []*http.Cookie) { *j = append(*j, setCookies{u, cookies}) }

// Cookies implements http.CookieJar.
func (j *jar) Cookies(u *url.URL) []*http.Cookie {
	var filled loadhttp.Jar
	for _, set := range *j {
		filled.SetCookies(set.url, set.cookies)
	}
	return filled.Cookies(u)
}

// names returns how many different cookies have been set.
func (j *jar) names() int {
	names := map[string]bool{}
	for _, set := range *j {
		for _, cookie := range set.cookies {
			names[cookie.Name] = true
		}
	}
	return len(names)
}
