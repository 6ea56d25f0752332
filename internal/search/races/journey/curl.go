package journey

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/internal/base/textfmt"
)

// Curl returns a script for sh that tries to reproduce a finding of the group on a real server. In each round it
// prepares the state and sends the requests of the group at once, until the responses show the finding as they did in
// the search (Verdict.Symptom). Secrets come from the environment.
func (s Script) Curl(title string, v Verdict) string {
	s = s.declaringSecrets()
	w := &curlWriter{logins: map[string]string{}}
	scope := w.writePreparation(s.Journeys)
	w.writeGroup(s.Steps, scope, v.Symptom.isServerError())
	fmt.Fprintf(w, "\nhas_symptom() { %s; }\n\nconclude() {\n  %s\n}\n%s",
		v.Symptom.condition(), v.Symptom.conclusion(), curlRounds)
	for _, step := range s.Reads { // the steps that are sent after the group, to show the service's state
		if request, err := scope.Fill(step); err == nil {
			fmt.Fprintf(w, "curl %s -w ' %%{http_code}\\n'\n", w.arguments(step, request))
		}
	}
	if v.Symptom.Statuses == nil {
		fmt.Fprintln(w, `[ -n "$CHECK" ] || result="$round rounds were sent; the responses cannot show this race"`)
	}
	fmt.Fprintln(w, `echo "$result"`)
	if len(v.AllPlaces) > 0 { // the tables and columns that differ from some serial order
		fmt.Fprintln(w, "echo", textfmt.ShellQuote("now look at "+strings.Join(v.AllPlaces, ", ")))
	}
	head := fmt.Sprintf(curlHead, title, textfmt.ShellQuote(urlOrigin.FindString(s.Steps[0].Request.URL))) +
		curlFunctions
	for _, name := range slices.Sorted(maps.Keys(w.logins)) {
		if strings.Contains(w.String(), "${"+name+"}") {
			head += fmt.Sprintf("%s=$(printf %%s %s | base64 | tr -d '\\n')\n", name, w.logins[name])
		}
	}
	for _, v := range w.variables { // Within a request, a missing secret would end only a subshell.
		if use := `"${` + v.name + `}"`; strings.HasSuffix(v.name, ":?") && strings.Contains(head+w.String(), use) {
			if line := ": " + use + "\n"; !strings.Contains(head, line) {
				head += line
			}
		}
	}
	return head + w.String()
}

// requiredVariable matches the line with which a script checks that an environment variable is set.
var requiredVariable = regexp.MustCompile(`(?m)^: "\$\{(\w+):\?\}"$`)

// VariablesOf returns the environment variables without which a script of Curl does not start.
func VariablesOf(script string) (names []string) {
	for _, m := range requiredVariable.FindAllStringSubmatch(script, -1) {
		names = append(names, m[1])
	}
	return names
}

// writePreparation writes the function that sends the steps before a group, and returns the values that they provide.
func (w *curlWriter) writePreparation(journeys Journeys) (scope *Scope) {
	shared := map[string]load.Value{}
	fmt.Fprintln(w, "\nprepare() {")
	for _, j := range journeys {
		scope = NewScope(w.withoutSecrets(j), shared)
		if len(journeys) > 1 || slices.ContainsFunc(j.Steps, Step.mayLogIn) || len(j.Steps) == 0 {
			fmt.Fprintln(w, "rm -f cookies cookies2 # A user begins.")
		}
		for _, step := range j.Steps {
			request, _ := scope.Fill(step) // The journey has run, so it has all values.
			fmt.Fprintf(w, "\n# %s\nstatus=$(curl %s -c %s -D headers -o body -w '%%{http_code}')\n",
				step.ID, w.arguments(step, request), cookieFile(step))
			fmt.Fprintf(w, "if [ $((%s)) = 0 ]; then fail %s\n", statusCondition(request.Checks), step.ID)
			if len(step.Request.Provide) > 0 {
				fmt.Fprintln(w, "else")
			}
			for _, p := range step.Request.Provide {
				scope.Provide(step, w.extract(p))
			}
			fmt.Fprintln(w, "fi")
		}
	}
	fmt.Fprintln(w, "}")
	return scope
}

// writeGroup writes two shell functions that send the requests of a group and print their statuses. "together" sends
// them from one curl process within microseconds, which suits identical requests. "staggered" uses a process for each,
// which varies the time between them, and so suits different requests. With hasControl, "in_a_row" sends them
// one after the other.
func (w *curlWriter) writeGroup(steps []Step, scope *Scope, hasControl bool) {
	var all, inRow []string
	requests, _ := scope.FillAll(steps) // The journey has run, so it has all values.
	for i, request := range requests {
		arguments := w.arguments(steps[i], request)
		all = append(all, fmt.Sprintf(`%s -o response%d -w '%%{http_code}\n'`, arguments, i+1))
		inRow = append(inRow, "curl "+arguments+` -o body -w '%{http_code}\n' || true`)
	}
	if hasControl {
		fmt.Fprintf(w, "\nin_a_row() {\n%s\n}\n", strings.Join(inRow, "\n"))
	}
	fmt.Fprintf(w, "\nstaggered() {\ncurl %s &\nwait\n}\n", strings.Join(all, " &\ncurl "))
	if slices.ContainsFunc(steps, Step.InSecondBrowser) { // The requests of one process share their cookies.
		fmt.Fprintln(w, "together() { staggered; }")
		return
	}
	fmt.Fprintf(w, "\ntogether() {\ncurl --no-progress-meter --parallel --parallel-immediate %s\n}\n",
		strings.Join(all, " \\\n  --next "))
}

func cookieFile(step Step) string {
	if step.InSecondBrowser() {
		return "cookies2"
	}
	return "cookies"
}

const curlHead = `#!/bin/sh
# This tries %s on a real server, and changes its data.
# A search writes this file again, so edit only a copy. These variables are optional:
#   TARGET  the URL of the server
#   ROUNDS  the most attempts
#   RESET   a command that restores the data before each further attempt
#   CHECK   a command that fails if the data is wrong; without it, the responses decide
# Without RESET, only the first round has the data with which the search began.
set -e
TARGET=${TARGET:-%s}
ROUNDS=${ROUNDS:-100}
origin=$PWD
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"
`

const curlRounds = `
round=0
result="the race has not shown in $ROUNDS rounds"
while [ $round -lt "$ROUNDS" ]; do
  round=$((round + 1))
  [ $round = 1 ] || (cd "$origin" && eval "$RESET")
  prepare
  rm -f response*
  statuses=$(if [ $((round % 2)) = 1 ]; then together; else staggered; fi | sort | xargs)
  if [ -z "$CHECK" ] && has_symptom; then
    conclude
    break
  elif ! (cd "$origin" && eval "$CHECK"); then
    result="CHECK fails after round $round"
    break
  fi
done
for file in response*; do [ ! -f "$file" ] || { head -c 500 "$file"; echo; }; done
echo "statuses: $statuses"
`

const curlFunctions = `# After the first round, a step such as a registration may be refused. Its earlier values stay.
fail() { [ $round != 1 ] || { echo "step $1 has the status $status:" >&2; cat body >&2; exit 1; }; }
in_url() { printf %s "$1" | perl -0777 -pe 's/[^\w.~-]/sprintf "%%%02X", ord $&/ge'; }
in_json() { printf %s "$1" | perl -0777 -pe 's/["\\\x00-\x1f]/sprintf "\\u%04x", ord $&/ge'; }
`

// statusCondition returns an arithmetic expression of the shell that holds for the statuses that a step accepts.
func statusCondition(checks []load.Check) string {
	var all []string
	for _, check := range checks {
		if check.Kind != load.CheckStatus {
			continue
		}
		var either []string
		ranges, _ := check.Statuses() // The job file is valid.
		for _, r := range ranges {
			either = append(either, fmt.Sprintf("status >= %d && status <= %d", r.First, r.Last))
		}
		all = append(all, "("+strings.Join(either, " || ")+")")
	}
	return cmp.Or(strings.Join(all, " && "), "status < 400")
}

// curlWriter writes a script. While requests are built, a placeholder ("token") stands for each shell variable. A token
// ends with a tab character: how the tab is escaped in the built request shows how a value must be encoded at that
// place.
type curlWriter struct {
	strings.Builder
	variables []variable
	logins    map[string]string // logins has USER:PASSWORD as a word of the shell, by the variable for its base64.
}

type variable struct {
	name   string
	isJSON bool // isJSON says that the script also has the value as JSON, in name_json.
}

var token = regexp.MustCompile(`("?)~WINDTUNNELVARIABLE(\d+)(\t|%09|\\t)("?)`)

func (w *curlWriter) token(v variable) string {
	w.variables = append(w.variables, v)
	return fmt.Sprintf("~WINDTUNNELVARIABLE%d\t", len(w.variables)-1)
}

// withoutSecrets replaces each secret by a token. If a Basic authentication header contains a secret, the job file
// keeps its base64 form as a further secret. The script computes that value from the user and the password.
func (w *curlWriter) withoutSecrets(j Journey) Journey {
	j.Secrets = slices.Clone(j.Secrets)
	slices.SortStableFunc(j.Secrets, func(a, b load.Value) int { return len(b.Value) - len(a.Value) })
	var replacements []string // The longest come first, as one secret may be a part of another.
	logins := map[string]string{}
	for i, v := range j.Secrets {
		name := notInVariable.ReplaceAllString(strings.TrimPrefix(v.Name, "secrets."), "_")
		if strings.HasPrefix(v.Name, "secrets.encoded-") {
			login, _ := base64.StdEncoding.DecodeString(v.Value) // The job file has encoded it.
			logins[name], j.Secrets[i].Value = string(login), w.token(variable{name: name})
			continue
		}
		j.Secrets[i].Value = w.token(variable{name: name + ":?"}) // The shell stops if it is not set.
		replacements = append(replacements, v.Value, j.Secrets[i].Value)
	}
	for name, login := range logins {
		w.logins[name] = w.word(strings.NewReplacer(replacements...).Replace(login), false)
	}
	return j
}

// arguments returns the arguments of curl for the filled request of a step. For a binary body, it first writes the
// command that puts the body into a file.
func (w *curlWriter) arguments(step Step, t load.Target) string {
	command := "-sS -g -m 60 -b " + cookieFile(step)
	hasType := slices.ContainsFunc(t.Headers, func(h load.Header) bool {
		return strings.EqualFold(h.Name, "Content-Type")
	})
	switch {
	case t.Method == "HEAD":
		command += " -I"
	case t.Method != "GET" && t.Method != "POST", (t.Method == "POST") != (len(t.Body) > 0):
		command += " -X " + textfmt.ShellQuote(t.Method)
	}
	if t.Redirects > 0 {
		command += " -L"
	}
	command += ` "$TARGET"` + w.word(urlOrigin.ReplaceAllString(t.URL, ""), false)
	for _, h := range t.Headers {
		if strings.EqualFold(h.Name, "Accept-Encoding") {
			command += " --compressed"
		} else {
			command += " -H " + w.word(h.Name+": "+h.Value, false)
		}
	}
	if len(t.Body) > 0 && !hasType {
		command += " -H Content-Type:" // Without this, curl would declare the body a form.
	}
	switch {
	case len(t.Body) == 0:
		return command
	case !utf8.Valid(t.Body) || slices.Contains(t.Body, 0):
		file := fmt.Sprint("upload", w.Len())
		fmt.Fprintf(w, "echo %s | base64 -d >%s\n", base64.StdEncoding.EncodeToString(t.Body), file)
		return command + " --data-binary @" + file
	}
	return command + " --data-raw " + w.word(string(t.Body), t.TypedBody)
}

// word quotes a text for the shell, and replaces each token by its variable. In typed JSON, a token that is a whole
// string is replaced together with its double quotes. ShellQuote always quotes a text with a token, since a token
// begins with a tilde.
func (w *curlWriter) word(text string, typed bool) string {
	word := token.ReplaceAllStringFunc(textfmt.ShellQuote(text), func(match string) string {
		parts, number := token.FindStringSubmatch(match), 0
		if _, err := fmt.Sscan(parts[2], &number); err != nil || number >= len(w.variables) {
			return match
		}
		v := w.variables[number]
		if typed && v.isJSON && parts[1] != "" && parts[4] != "" {
			return `'"${` + v.name + `_json}"'`
		}
		value := `"${` + v.name + `}"`
		if encode, ok := map[string]string{"%09": "in_url", `\t`: "in_json"}[parts[3]]; ok {
			value = `"$(` + encode + " " + value + `)"`
		}
		return parts[1] + "'" + value + "'" + parts[4]
	})
	if strings.HasSuffix(word, `"''`) {
		return strings.TrimSuffix(word, "''")
	}
	return word
}

var (
	notInVariable = regexp.MustCompile(`\W`)
	plainPath     = regexp.MustCompile(`^\$(\.[A-Za-z_]\w*|\[\d+\])*$`)
	arrayIndex    = regexp.MustCompile(`^(0|[1-9]\d*)$`)
)

// extract writes the commands that take a value from the latest response, and returns its token.
func (w *curlWriter) extract(p load.Provide) load.Value {
	v := variable{name: fmt.Sprintf("v%d_%s", len(w.variables)+1, notInVariable.ReplaceAllString(p.Name, "_"))}
	search := func(pattern, file string) {
		fmt.Fprintf(w, "%s=$(P=%s perl -0777 -ne 'print $1 // $& if /$ENV{P}/' %s)\n", v.name,
			textfmt.ShellQuote(pattern), file)
	}
	switch {
	case p.Header != "":
		search(`(?im)^`+regexp.QuoteMeta(p.Header)+`: *([^\r\n]*)`, "headers")
		if p.Pattern != "" {
			fmt.Fprintf(w, "printf %%s \"$%s\" >header\n", v.name)
			search(p.Pattern, "header")
		}
	case p.Cookie != "":
		search(`(?m)^(?i:set-cookie): *`+regexp.QuoteMeta(p.Cookie)+`=([^;\r\n]*)`, "headers")
	case p.Pattern != "":
		search(p.Pattern, "body")
	case p.Pointer != "" || plainPath.MatchString(p.Path):
		v.isJSON = p.Decode == ""
		fmt.Fprintf(w, "%[1]s=$(jq -r %[2]s body); %[1]s_json=$(jq -c %[2]s body)\n", v.name,
			textfmt.ShellQuote(jqFilter(p)))
	default:
		question := textfmt.ShellQuote("the value at " + p.Path + "? ")
		fmt.Fprintf(w, "cat body; printf '\\n%%s' %s; read -r %s\n", question, v.name)
	}
	if decoder := decoders[p.Decode]; decoder != "" {
		fmt.Fprintf(w, "%[1]s=$(printf %%s \"$%[1]s\" | perl %[2]s)\n", v.name, decoder)
	}
	return load.Value{Name: p.Name, Value: w.token(v)}
}

// decoders has the arguments of perl for each load.Provide.Decode. Of the named entities of HTML, it knows the entities
// that template engines write.
var decoders = map[string]string{
	"url": `-0777 -pe 's/%([0-9a-f]{2})/chr hex $1/gie'`,
	"html": `-CS -0777 -pe '%n = qw(amp 38 lt 60 gt 62 quot 34 apos 39); ` +
		`s/&(?:#(\d+)|#[xX](\w+)|(amp|lt|gt|quot|apos));/chr($1 || $n{$3} || hex $2)/ge'`,
}

// jqFilter translates a JSON pointer, or a JSONPath of only names and indexes.
func jqFilter(p load.Provide) string {
	if p.Pointer == "" {
		return "." + strings.TrimPrefix(p.Path[1:], ".")
	}
	filter := "."
	for part := range strings.SplitSeq(p.Pointer[1:], "/") {
		if arrayIndex.MatchString(part) {
			filter += "[" + part + "]"
		} else {
			filter += fmt.Sprintf("[%q]", strings.NewReplacer("~1", "/", "~0", "~").Replace(part))
		}
	}
	return filter
}
