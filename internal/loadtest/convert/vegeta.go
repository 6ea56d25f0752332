package convert

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/core/jobspec"
)

// vegetaTarget is a target in vegeta's JSON format.
type vegetaTarget struct {
	Method, URL string
	Body        []byte
	Header      map[string][]string
}

// Vegeta converts targets in vegeta's http or JSON format. Like `vegeta attack`, the job sends to the targets in turn.
// If there are more targets than a job can have workflows, targets that differ only in their path become rows of a data
// file named rowsFile. If target is not empty, all requests go to that URL.
func Vegeta(data []byte, rowsFile, target string) (*File, error) {
	text, err := decode(data)
	if err != nil {
		return nil, err
	}
	var all []request
	add := func(r request, address string, line int) error {
		origin, path, err := split(address)
		if err != nil {
			return fmt.Errorf("line %d: %w", line, err)
		}
		r.origin, r.url, r.method = origin, escapeLiteral(path), cmp.Or(r.method, "GET")
		all = append(all, r)
		return nil
	}
	if strings.HasPrefix(strings.TrimSpace(string(text)), "{") {
		err = vegetaJSON(text, add)
	} else {
		err = vegetaHTTP(string(text), add)
	}
	if err != nil {
		return nil, err
	}
	if len(all) == 0 {
		return nil, errors.New("no target: a line like GET http://127.0.0.1:8080/ is one")
	}
	j := &job{
		name: nameOf(all[0].origin), target: all[0].origin, rate: "50/s", sharesRate: true,
		notes: []string{"Made of vegeta's targets, which take turns."},
	}
	var rows []byte
	if len(all) > jobspec.MaxWorkflows {
		j.requests = all
		j.removeSecrets()
		if rows, all, err = rowsOf(all, rowsFile); err != nil {
			return nil, err
		}
	}
	known := names{}
	for i := range all {
		all[i].name = known.uniqueFor(all[i].url)
	}
	j.requests = all
	file, err := j.file(target)
	if err == nil && rows != nil {
		file.Rows, file.RowsFile = rows, rowsFile
	}
	return file, err
}

func vegetaJSON(text []byte, add func(r request, address string, line int) error) error {
	for i, line := range bytes.Split(text, []byte("\n")) {
		line = bytes.TrimSpace(line)
		if len(line) == 0 {
			continue
		}
		var t vegetaTarget
		if err := json.Unmarshal(line, &t); err != nil {
			return fmt.Errorf("line %d: not a target of vegeta's JSON format: %w", i+1, err)
		}
		r := request{method: t.Method}
		names := make([]string, 0, len(t.Header))
		for name := range t.Header {
			names = append(names, name)
		}
		slices.Sort(names)
		for _, name := range names {
			for _, value := range t.Header[name] {
				r.addHeader(name, escapeLiteral(value))
			}
		}
		if len(t.Body) > 0 {
			r.setBody(string(t.Body), escapeLiteral)
		}
		if err := add(r, t.URL, i+1); err != nil {
			return err
		}
	}
	return nil
}

// vegetaHTTP reads targets that begin with a line "GET http://host/", followed by headers and "@FILE" for the body.
func vegetaHTTP(text string, add func(r request, address string, line int) error) error {
	var r request
	address, begun := "", 0
	finish := func() error {
		if begun == 0 {
			return nil
		}
		err := add(r, address, begun)
		r, begun = request{}, 0
		return err
	}
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		method, rest, found := strings.Cut(line, " ")
		switch {
		case strings.HasPrefix(line, "#"):
		case line == "":
			if err := finish(); err != nil {
				return err
			}
		case found && !strings.HasSuffix(method, ":") && strings.Contains(rest, "://") &&
			method == strings.ToUpper(method):
			if err := finish(); err != nil {
				return err
			}
			r, address, begun = request{method: method}, protocolVersion.ReplaceAllString(rest, ""), i+1
		case begun == 0:
			return fmt.Errorf("line %d: %q: must be a method and a URL, like GET http://127.0.0.1:8080/", i+1, line)
		case line[0] == '@':
			r.set("body_file", quote(line[1:]))
		default:
			name, value, isHeader := strings.Cut(line, ":")
			if !isHeader {
				return fmt.Errorf("line %d: %q: must be a header, like Accept: text/plain", i+1, line)
			}
			r.addHeader(strings.TrimSpace(name), escapeLiteral(strings.TrimSpace(value)))
		}
	}
	return finish()
}

// protocolVersion matches the HTTP version that logs have after the URL in the first line of a request.
var protocolVersion = regexp.MustCompile(`\s+HTTP/[0-9.]+$`)

// cutSecrets divides a URL into the query parameters that use a secret or an environment variable, such as
// ${secrets.key}, and the rest of the URL, after which these parameters can be appended.
func cutSecrets(address string) (before, secrets string) {
	path, query, _ := strings.Cut(address, "?")
	var hidden []string
	path += "?"
	for parameter := range strings.SplitSeq(query, "&") {
		if variableUse.MatchString(parameter) {
			hidden = append(hidden, parameter)
		} else {
			path += parameter + "&"
		}
	}
	if len(hidden) == 0 {
		return address, ""
	}
	return path, strings.Join(hidden, "&")
}

// rowsOf merges targets that differ only in their path into one request, with the paths as rows of a data file. Each
// row also has the method: the path / is stored as an empty cell, and an empty row would be skipped.
func rowsOf(all []request, rowsFile string) (rows []byte, merged []request, err error) {
	first := all[0]
	_, secrets := cutSecrets(first.url)
	var out bytes.Buffer
	lines := csv.NewWriter(&out)
	_ = lines.Write([]string{"method", "path"})
	for _, r := range all {
		same := r.method == first.method && slices.Equal(r.headers, first.headers) && slices.Equal(r.settings,
			first.settings)
		if !same || r.origin != first.origin {
			return nil, nil,
				fmt.Errorf("%d targets with different hosts, methods, headers or bodies: a job has at most %d",
					len(all), jobspec.MaxWorkflows)
		}
		path, own := cutSecrets(r.url)
		if own != secrets || variableUse.MatchString(path) {
			return nil, nil, fmt.Errorf("%d targets need a data file, which must not have the credentials in their "+
				"URLs: send the same credentials in each query, or convert at most %d", len(all), jobspec.MaxWorkflows)
		}
		_ = lines.Write([]string{r.method, strings.ReplaceAll(path[1:], "${!", "${")})
	}
	lines.Flush() // writing to memory does not fail
	if rowsFile == "" {
		return nil, nil,
			fmt.Errorf("%d targets need a data file: name the job file to write, and it is written beside it",
				len(all))
	}
	first.url, first.data = "/${path|raw}"+secrets, rowsFile
	return out.Bytes(), []request{first}, nil
}
