package convert

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"
)

// data is the value of one option of curl such as --data: a part of the body, or of the query with --get.
type data struct {
	text string // as a job file has it
	file string // name of a file with exactly this content, if the job can send the file
	glue bool   // no "&" separates this part from the previous part

	missing bool // the file does not exist
}

// content says how an option takes the content of "@FILE".
type content int

const (
	noFile          content = iota // "@FILE" is literal text
	asItIs                         // the file is sent unchanged
	withoutLineEnds                // the file is sent without its line ends
	asJSON                         // like asItIs, but appended without a "&"
)

// addData adds a text or the content of a file to the body.
func (c *command) addData(value string, how content) error {
	d := data{glue: how == asJSON}
	name, isFile := strings.CutPrefix(value, "@")
	if !isFile || how == noFile {
		d.text = convertVariables(value, inBody)
		c.data = append(c.data, d)
		return nil
	}
	text, err := c.read(name)
	if errors.Is(err, os.ErrNotExist) {
		c.note("%s does not exist yet", displayText(name))
		if how == withoutLineEnds {
			c.note("curl leaves out the ends of its lines, the job does not")
		}
		d.file, d.missing = name, true
		c.data = append(c.data, d)
		return nil
	}
	if err != nil {
		return err
	}
	sent := text
	if how == withoutLineEnds {
		sent = strings.NewReplacer("\r", "", "\n", "", "\x00", "").Replace(text)
	}
	d.text = escapeLiteral(sent)
	if name == "-" {
		d.text = convertVariables(sent, inBody)
	} else if d.text == text || sent == text && !utf8.ValidString(text) {
		// The file can be sent as it is. Binary content has no placeholders.
		d.file = name
	}
	c.data = append(c.data, d)
	return nil
}

// read returns the content of a file, or of curl's standard input.
func (c *command) read(name string) (string, error) {
	if name == "-" {
		if c.stdin == "" {
			return "", errors.New("the standard input is not part of the command: save it as a file, and write @FILE")
		}
		return c.stdin, nil
	}
	// Expand the shell variables in the name, which the parser has put between variableMark and variableEnd.
	file, err := os.Open(encodedVariable.ReplaceAllStringFunc(name, func(variable string) string {
		variable, fallback, _ := strings.Cut(strings.Trim(variable, variableMark+variableEnd), ":-")
		return cmp.Or(os.Getenv(variable), fallback)
	}))
	if err != nil {
		return "", err
	}
	defer file.Close()
	text, err := io.ReadAll(io.LimitReader(file, maxFile))
	return string(text), err
}

// fileName returns the name of a file as the job file has it.
func (c *command) fileName(name string) string {
	if c.folder != "" && !filepath.IsAbs(name) && !strings.HasPrefix(name, variableMark) {
		folder, folderErr := filepath.Abs(c.folder)
		file, fileErr := filepath.Abs(name)
		if relative, err := filepath.Rel(folder, file); errors.Join(folderErr, fileErr, err) == nil {
			name = relative
		}
	}
	return quote(convertVariables(name, inHeader))
}

// addEncoded adds a field of a form: "content", "=content", "name=content", "@FILE", "name@FILE".
func (c *command) addEncoded(value string, to *[]data) error {
	at := strings.IndexByte(value, '=')
	if at < 0 {
		at = strings.IndexByte(value, '@')
	}
	name, text := "", value
	if at >= 0 {
		name, text = value[:at], value[at+1:]
	}
	if at >= 0 && value[at] == '@' {
		content, err := c.read(text)
		if err != nil {
			return err
		}
		text = content
	}
	text = encodeVariables(text)
	if name != "" {
		text = convertVariables(name, inBody) + "=" + text
	}
	*to = append(*to, data{text: text})
	return nil
}

// addQuery adds to the query: "+text" as it is, everything else like a field of a form.
func (c *command) addQuery(value string) error {
	if text, isPlain := strings.CutPrefix(value, "+"); isPlain {
		c.query = append(c.query, convertVariables(text, inURL))
		return nil
	}
	var encoded []data
	err := c.addEncoded(value, &encoded)
	for _, d := range encoded {
		c.query = append(c.query, d.text)
	}
	return err
}

// setContent sets the method, the query and the body.
func (c *command) setContent() error {
	if c.flags["get"] {
		for _, d := range c.data {
			if d.missing {
				return fmt.Errorf("%s does not exist, and its content is part of the URL", displayText(d.file))
			}
			c.query = append(c.query, d.text)
		}
		c.data = nil
	}
	c.query = slices.DeleteFunc(c.query, func(text string) bool { return text == "" })
	if len(c.query) > 0 {
		separator := "?"
		if strings.Contains(c.url, "?") {
			separator = "&"
		}
		c.url += separator + strings.Join(c.query, "&")
	}
	kinds := 0
	for _, has := range []bool{len(c.data) > 0, len(c.parts) > 0, c.upload != "", c.flags["head"]} {
		if has {
			kinds++
		}
	}
	switch {
	case kinds > 1:
		return errors.New("curl refuses this command: it has more than one of --data, --form, --upload-file and --head")
	case c.flags["head"]:
		c.defaultMethod("HEAD")
	case c.upload != "":
		return c.setUpload()
	case len(c.parts) > 0:
		c.defaultMethod("POST")
		c.setParts(c.parts)
	case len(c.data) > 0: // even if the body is empty
		c.defaultMethod("POST")
		kind := "application/x-www-form-urlencoded"
		if c.flags["json"] {
			kind = "application/json"
		}
		c.defaultHeader("Content-Type", kind)
		return c.setData(c.data)
	}
	return nil
}

func (c *command) defaultMethod(method string) {
	if c.method == "" {
		c.method = method
	}
}

// setUpload makes the file of --upload-file the body. As in curl, its name is appended to a URL that ends with a slash.
func (c *command) setUpload() error {
	c.defaultMethod("PUT")
	if strings.HasSuffix(c.url, "/") && !strings.Contains(c.url, "?") {
		c.url += escapeLiteral(url.PathEscape(filepath.Base(c.upload)))
	}
	if err := c.addData("@"+c.upload, asItIs); err != nil {
		return err
	}
	return c.setData(c.data)
}

// setData sets the body. A single file is referred to by its name, and not inlined, so that the user can still edit it.
func (c *command) setData(all []data) error {
	if len(all) == 1 && all[0].file != "" {
		c.set("body_file", c.fileName(all[0].file))
		if !c.hasHeader("Content-Type") {
			c.addHeader("Content-Type", "") // An empty value suppresses the header.
		}
		return nil
	}
	var body strings.Builder
	for _, d := range all {
		if d.missing {
			return fmt.Errorf("%s does not exist, and is only a part of the body", displayText(d.file))
		}
		if body.Len() > 0 && !d.glue {
			body.WriteByte('&')
		}
		body.WriteString(d.text)
	}
	if !utf8.ValidString(body.String()) {
		return errors.New("the body is not text: write it into one file, and use --data-binary @FILE")
	}
	if body.Len() > 0 {
		c.set("body", quote(body.String()))
	}
	return nil
}
