package jobfile

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

//go:generate go test . -run=TestReferencePageListsEveryKey -write

const page = "../../../docs/reference/job-file.md"

func TestReferencePageListsEveryKey(t *testing.T) {
	text, err := os.ReadFile(page)
	require.NoError(t, err)
	fresh := string(text)
	job, workflow := Reference()
	for name, table := range map[string]string{"job": job, "workflow": workflow} {
		begin, end := fmt.Sprintf("<!-- keys of a %s: generated -->\n", name), "<!-- end -->"
		before, rest, found := strings.Cut(fresh, begin)
		require.True(t, found, begin)
		_, after, found := strings.Cut(rest, end)
		require.True(t, found, end)
		fresh = before + begin + table + end + after
	}
	if need.Write() {
		require.NoError(t, os.WriteFile(page, []byte(fresh), 0o644))
		return
	}
	require.Equal(t, fresh, string(text), "stale: run go generate ./internal/loadtest/jobfile")
}

// withoutExample lists the keys that need no example in the docs: keys for operating a cluster, and keys that need
// files. Give a new key an example instead of adding it here.
var withoutExample = strings.Fields(`datacenters deadline extensions extension result_wait stuck lost_workers
	accept_lost priority share_target windows.size windows.drift_tolerance windows.maximum_age thresholds.require
	thresholds.failed thresholds.not_started thresholds.worker_lost thresholds.no_resources thresholds.unwindowed
	thresholds.send_lag_p99 cores function http.body_file http.ca http.insecure http.certificate http.key data.repeat
	data.columns data.separator data.encoding data.keep_commas`)

// This test only parses the jobs; the tests of the docs run them.
func TestJobsInTheDocsAreValidAndShowEveryKey(t *testing.T) {
	t.Setenv("SHOP_TOKEN", "secret")
	folder, all := t.TempDir(), ""
	for _, name := range []string{page, "../../../docs/load/jobs.md"} {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		for _, block := range regexp.MustCompile("(?s)```(yaml|csv) ?(.*?)\n(.*?)```").FindAllSubmatch(text, -1) {
			if string(block[1]) == "csv" {
				require.NoError(t, os.WriteFile(filepath.Join(folder, string(block[2])), block[3], 0o600))
				continue
			}
			_, err := Parse(filepath.Join(folder, "page"), block[3])
			require.NoError(t, err, "%s", block[3])
			all += string(block[3])
		}
	}
	for _, k := range slices.Concat(describe(jobKeys), describe(workflowKeys), describe(stepKeys)) {
		last := k.name[strings.LastIndexByte(k.name, '.')+1:]
		if !slices.Contains(withoutExample, k.name) && !regexp.MustCompile(`\b`+last+`:`).MatchString(all) {
			t.Errorf("no job of docs/load/jobs.md has the key %s", k.name)
		}
	}
}

// The template is valid unchanged, and with all its comments turned into keys.
func TestTemplateIsAValidJobFile(t *testing.T) {
	_, err := Parse("template", []byte(Template()))
	require.NoError(t, err)
	for line := range strings.Lines(Template()) {
		require.LessOrEqual(t, len(line), 110, line)
	}
	all := regexp.MustCompile(`(?m)^ *# (stages|users|pause|iterations|weight): .*\n`).ReplaceAllString(Template(), "")
	// The workflows set these keys.
	all = regexp.MustCompile(`(?m)^# (rate|duration|arrivals): .*\n`).ReplaceAllString(all, "")
	all = regexp.MustCompile(`(?m)^( *)# `).ReplaceAllString(all, "$1")
	// Alternatives to body and basic.
	instead := regexp.MustCompile(`(?m)^ *(json|form|multipart|body_file|bearer): .*\n`)
	first, checks, _ := strings.Cut(all, "checks:")
	all = instead.ReplaceAllString(first, "") + "checks:" + checks
	all = strings.Replace(all, "function:", "# function:", 1) // instead of steps
	all += "  - {name: login, rate: 1/s, duration: 1s}\n"
	job, err := Parse(pathBesideExampleFiles(t), []byte(all))
	require.NoError(t, err, all)
	require.Equal(t, []string{"login"}, job.Spec.Workflows[0].After)
}

// Every example and every bound is accepted; the next value beyond a bound is refused.
func TestExamplesAndBoundsMatchTheReader(t *testing.T) {
	checkKeys(t, jobKeys, "", func(lines string) string {
		return "target: builtin\n" + lines + "workflows: [{name: w}]\n"
	})
	checkKeys(t, workflowKeys, "workflows[0].", func(lines string) string {
		top := ""
		if strings.Contains(lines, "weight:") {
			lines, top = strings.NewReplacer("rate: 100/s\n", "", "duration: 30s\n", "").Replace(lines),
				"rate: 100/s\nduration: 30s\n"
		}
		switch { // a data file needs a request that uses it
		case strings.Contains(lines, "data: {"):
			if !strings.Contains(lines, "file:") {
				lines = strings.Replace(lines, "data: {", "data: {file: users.csv, ", 1)
			}
			lines += "http: {url: '/${email}'}\n"
		case strings.Contains(lines, "${email}"):
			lines += "data: {file: users.csv}\n"
		}
		lines = strings.ReplaceAll(strings.TrimSpace(lines), "\n", "\n    ")
		return top + "name: j\ntarget: builtin\nworkflows:\n  - " + lines +
			"\n  - {name: login, rate: 1/s, duration: 1s}\n"
	})
}

// checkKeys checks the example and the bounds of each key. at is the prefix of the keys' names in errors, and file
// builds a job file around the lines of a mapping.
func checkKeys[T any](t *testing.T, keys []key[T], at string, file func(lines string) string) {
	t.Helper()
	name := pathBesideExampleFiles(t)
	bounds := regexp.MustCompile(`^(\S+) to (\S+)$`)
	for _, k := range keys {
		// parse parses a mapping that has this key and the required keys.
		parse := func(value string) error {
			lines := ""
			for _, other := range keys {
				// These keys belong to a closed model, which needs users instead of a rate.
				closed := slices.Contains([]string{"users", "pause", "iterations"}, k.name)
				replaced := other.name == "duration" && k.name != "stages" ||
					other.name == "rate" && k.name != "stages" && !closed || other.name == "users" && closed
				if (other.required && other.example != "" || replaced) && other.name != k.name {
					lines += other.name + ": " + other.example + "\n"
				}
			}
			group, last, nested := strings.Cut(k.name, ".")
			if nested {
				lines += fmt.Sprintf("%s: {%s: %s}\n", group, last, value)
			} else if k.example != "" && k.name != "target" {
				lines += k.name + ": " + value + "\n"
			}
			_, err := Parse(name, []byte(file(lines)))
			return err
		}
		require.NotEmpty(t, k.text, k.name)
		require.NoError(t, parse(k.example), k.name)
		if found := bounds.FindStringSubmatch(k.bounds); found != nil {
			require.NoError(t, parse(found[1]), k.name)
			require.NoError(t, parse(found[2]), k.name)
			for _, value := range beyond(t, k.dest(new(T)), found[1], found[2]) {
				var mistake *Error
				require.ErrorAs(t, parse(value), &mistake, "%s: %s", k.name, value)
				require.Equal(t, at+k.name, mistake.Key)
			}
		}
	}
}

// pathBesideExampleFiles returns the name of a job file in a directory that has the files of the examples.
func pathBesideExampleFiles(t *testing.T) string {
	t.Helper()
	public, private, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	certificate, err := x509.CreateCertificate(nil, template, template, public, private)
	require.NoError(t, err)
	folder := t.TempDir()
	key, err := x509.MarshalPKCS8PrivateKey(private)
	require.NoError(t, err)
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})
	pair := append(slices.Clone(text), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
	for name, content := range map[string][]byte{
		"ca.pem": text, "client.pem": pair, "client-key.pem": pair, "a.png": []byte("png"), "order.xml": []byte("<a/>"),
		"users.csv": []byte("email\tpassword\n" + strings.Repeat("ann\tsecret\n", 3000)),
	} {
		require.NoError(t, os.WriteFile(filepath.Join(folder, name), content, 0o600))
	}
	return filepath.Join(folder, "job.yaml")
}

// beyond returns the values just below low and just above high. to points to a variable of the key's type.
func beyond(t *testing.T, to any, low, high string) (values []string) {
	t.Helper()
	for i, bound := range []string{low, high} {
		require.NoError(t, setText(to, bound))
		step := 2*i - 1
		switch to := to.(type) {
		case *uint32:
			values = append(values, fmt.Sprint(int(*to)+step))
		case *time.Duration:
			values = append(values, fmt.Sprint(int64(*to)+int64(step))+"ns")
		case pause:
			values = append(values, fmt.Sprint(int64(*to.mean)+int64(step))+"ns")
		case *float64:
			values = append(values, fmt.Sprint(*to*100+float64(step))+"%")
		case *load.Rate:
			values = append(values, []string{"1/86400001ms", "10000001/s"}[i])
		}
	}
	require.NotEmpty(t, values)
	return values
}
