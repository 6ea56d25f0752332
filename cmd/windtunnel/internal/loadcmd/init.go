package loadcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/exitcode"
	"github.com/windtunnel/windtunnel/internal/loadtest/convert"
	"github.com/windtunnel/windtunnel/internal/loadtest/jobfile"
)

// InitCommand writes a job file as a starting point.
type InitCommand struct {
	File string `arg:"" optional:"" help:"File to write; - for standard output." default:"-"`

	Curl     string `env:"-" placeholder:"COMMAND" help:"Convert a curl command; - reads that from standard input."`
	HAR      string `env:"-" name:"har" placeholder:"FILE" help:"Convert a browser's recording."`
	Host     string `env:"-" placeholder:"HOST" help:"With --har: the host to test, if not that of the first request."`
	NoStatic bool   `env:"-" name:"no-static" help:"With --har: leave out images, scripts, styles, fonts and media."`
	Pauses   bool   `env:"-" help:"With --har: keep the pauses between the requests."`
	Vegeta   string `env:"-" placeholder:"FILE" help:"Convert vegeta's targets, in its http or JSON format."`
	OpenAPI  string `env:"-" name:"openapi" placeholder:"FILE" help:"Convert an OpenAPI or Swagger description."`
	Postman  string `env:"-" placeholder:"FILE" help:"Convert a Postman collection."`
	Target   string `env:"-" placeholder:"URL" help:"Send all converted requests there, whatever host they name."`
}

// Help returns what --help prints besides the flags.
func (InitCommand) Help() string {
	return "A command that a browser has copied (\"Copy as cURL\") needs no quotes around it:\n\n" +
		"    windtunnel init job.yaml curl 'http://127.0.0.1:8080/' -H 'Accept: text/html'\n\n" +
		"Without a source, the file has every key with a comment."
}

// CurlArguments makes a flag of a curl command that follows init, so that its own flags are not taken for ours.
func CurlArguments(args []string) []string {
	if len(args) == 0 || args[0] != "init" {
		return args
	}
	before := 2 // init and the file
	for _, word := range args[:min(len(args), 3)] {
		if word == "--target" {
			before += 2
		} else if strings.HasPrefix(word, "--target=") {
			before++
		}
	}
	at := slices.Index(args[:min(len(args), before+1)], "curl")
	if at < 0 {
		return args
	}
	command := make([]string, 0, len(args))
	for _, word := range args[at:] {
		command = append(command, "'"+strings.ReplaceAll(word, "'", `'\''`)+"'")
	}
	return append(slices.Clone(args[:at]), "--curl="+strings.Join(command, " "))
}

// content returns what to write.
func (i *InitCommand) content() (*convert.File, error) {
	sources := 0
	for _, source := range []string{i.Curl, i.HAR, i.Vegeta, i.OpenAPI, i.Postman} {
		if source != "" {
			sources++
		}
	}
	switch {
	case sources > 1:
		return nil, errors.New("write one of --curl, --har, --vegeta, --openapi and --postman")
	case i.HAR == "" && (i.Host != "" || i.NoStatic || i.Pauses):
		return nil, errors.New("--host, --no-static and --pauses need a --har FILE")
	case i.Target != "" && sources == 0:
		return nil, errors.New("--target needs one of --curl, --har, --vegeta, --openapi and --postman")
	case i.Curl == "-":
		text, err := convert.Read(i.Curl, os.Stdin)
		if err != nil {
			return nil, err
		}
		return convert.Curl(string(text), i.folder(), i.Target)
	case i.Curl != "":
		return convert.Curl(i.Curl, i.folder(), i.Target)
	case sources == 0:
		return &convert.File{Text: []byte(jobfile.Template())}, nil
	}
	name := cmp.Or(i.HAR, i.Vegeta, i.OpenAPI, i.Postman)
	text, err := convert.Read(name, os.Stdin)
	if err != nil {
		return nil, err
	}
	var file *convert.File
	switch {
	case i.HAR != "":
		file, err = convert.HAR(text, convert.HAROptions{
			Host: i.Host, Target: i.Target, NoStatic: i.NoStatic, Pauses: i.Pauses,
		})
	case i.OpenAPI != "":
		file, err = convert.OpenAPI(text, i.OpenAPI, i.Target)
	case i.Postman != "":
		file, err = convert.Postman(text, i.Target)
	default:
		rows := ""
		if i.File != standardOutput {
			rows = strings.TrimSuffix(filepath.Base(i.File), filepath.Ext(i.File)) + ".csv"
		}
		file, err = convert.Vegeta(text, rows, i.Target)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return file, nil
}

// contentUntil returns the content, unless ctx ends first. Reading a terminal or pipe cannot be interrupted, so the
// conversion is left behind then: it writes nothing, and ends with the process.
func (i *InitCommand) contentUntil(ctx context.Context) (*convert.File, error) {
	var file *convert.File
	done := make(chan error, 1)
	go func() {
		var err error
		file, err = i.content()
		done <- err
	}()
	select {
	case err := <-done:
		if err != nil {
			return nil, exitcode.With(exitcode.Usage, err)
		}
		return file, nil
	case <-ctx.Done():
		return nil, exitcode.With(exitcode.Cancelled, errors.New("interrupted: nothing is written"))
	}
}

// Run executes the command.
func (i *InitCommand) Run(c *commandIO) error {
	made, err := i.contentUntil(c.Ctx)
	if err != nil {
		return err
	}
	files := []output{{"FILE", i.File}}
	if made.Rows != nil {
		files = append(files, output{"the data file", filepath.Join(filepath.Dir(i.File), made.RowsFile)})
	}
	if err := checkNew(files); err != nil {
		return exitcode.With(exitcode.Usage, err)
	}
	for n, content := range [][]byte{made.Text, made.Rows}[:len(files)] {
		if err := c.write(files[n], content); err != nil {
			return exitcode.With(exitcode.NotWritten, err)
		}
	}
	if i.File == standardOutput {
		return nil
	}
	c.Printf("%s is written: edit it, then `windtunnel run %s`\n", i.File, i.File)
	if _, err := jobfile.Read(i.File); err != nil {
		c.Printf("it needs a correction first: %v\n", err)
	}
	return nil
}

// checkNew returns an error if one of the files exists, or could not be written.
func checkNew(files []output) error {
	for _, file := range files {
		if _, err := os.Lstat(file.path); err == nil && file.path != standardOutput {
			return fmt.Errorf("%s exists: remove it first, or name another file", file.path)
		}
	}
	return checkOutputs("", files...)
}

// folder returns that of the job file.
func (i *InitCommand) folder() string {
	if i.File == standardOutput {
		return ""
	}
	return filepath.Dir(i.File)
}
