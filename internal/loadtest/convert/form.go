package convert

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"
)

// part is a field of a multipart form.
type part struct {
	name  string
	value string // in YAML
}

// setParts makes the request's body a multipart form.
func (r *request) setParts(parts []part) {
	r.parts = parts
	r.set("multipart", partsInYAML(parts))
	r.removeHeader("Content-Type") // the original header names the boundary of the original body
}

// setForm makes the request's body a URL-encoded form. As in Postman, fields with the same name are moved next to the
// first field with that name.
func (r *request) setForm(parts []part) {
	first := map[string]int{}
	for i, p := range slices.Backward(parts) {
		first[p.name] = i
	}
	slices.SortStableFunc(parts, func(a, b part) int { return first[a.name] - first[b.name] })
	r.parts = parts
	r.set("form", partsInYAML(parts))
}

// partsInYAML writes a form as a mapping, in which adjacent parts of one name are a list. If a name recurs after other
// names, it writes a list of mappings, to keep the order.
func partsInYAML(parts []part) string {
	var groups []string
	var group []string
	known := map[string]bool{}
	for i := 0; i < len(parts); {
		name, values := parts[i].name, []string{}
		for ; i < len(parts) && parts[i].name == name; i++ {
			values = append(values, parts[i].value)
		}
		if known[name] {
			groups, group, known = append(groups, "{"+strings.Join(group, ", ")+"}"), nil, map[string]bool{}
		}
		known[name] = true
		value := values[0]
		if len(values) > 1 {
			value = "[" + strings.Join(values, ", ") + "]"
		}
		group = append(group, quote(name)+": "+value)
	}
	groups = append(groups, "{"+strings.Join(group, ", ")+"}")
	if len(groups) > 1 {
		return "[" + strings.Join(groups, ", ") + "]"
	}
	return groups[0]
}

// partContent is what curl reads after the name of a part: "text", "@file" and options like ";type=text/plain".
type partContent struct {
	data, kind, fileName string // the text or the file's path, the content type, and the file name to send
	hasKind, hasFileName bool
}

// addTextPart adds a part for curl's --form-string, whose text has no options and names no file.
func (c *command) addTextPart(value string) error {
	name, text, found := strings.Cut(value, "=")
	if !found || name == "" {
		return fmt.Errorf("%q: must be a name and a text", displayText(value))
	}
	// With inHeader, the values of variables are inserted as they are, without escaping.
	c.parts = append(c.parts, part{name, quote(convertVariables(text, inHeader))})
	return nil
}

// addPart adds a part for curl's --form: "name=text", "name=@file;type=text/plain", "name=<file", "name=@file1,file2".
func (c *command) addPart(value string) error {
	name, rest, found := strings.Cut(value, "=")
	switch {
	case !found || name == "":
		return fmt.Errorf("%q: must be a name and a text, or a name and @FILE", displayText(value))
	case strings.HasPrefix(rest, "("):
		return errors.New("a form inside of a form cannot be taken over")
	case rest == "" || rest[0] != '@' && rest[0] != '<':
		text, _ := c.readPart(rest, "")
		if text.kind == "" && !text.hasKind && text.hasFileName {
			text.kind = fileTypes[strings.ToLower(filepath.Ext(text.fileName))]
		}
		c.parts = append(c.parts, part{name, text.written("text", quote(convertVariables(text.data, inHeader)))})
		return nil
	case rest[0] == '<':
		file, _ := c.readPart(rest[1:], "")
		file.hasFileName, file.hasKind = true, true // "<file" gets no default file name or content type.
		return c.addFile(name, file)
	}
	for n := 0; rest != ""; n++ {
		var file partContent
		file, rest = c.readPart(rest[1:], ",")
		if !file.hasKind {
			named := file.data
			if file.hasFileName {
				named = file.fileName
			}
			file.kind = fileTypes[strings.ToLower(filepath.Ext(named))]
			if file.kind == "" && file.data != "-" {
				file.kind = "application/octet-stream"
			}
		}
		if err := c.addFile(name, file); err != nil {
			return err
		}
		if n == 1 {
			c.note("curl sends the files of %s as a part with parts, the job as parts of one name", displayText(name))
		}
	}
	return nil
}

// addFile adds a part with the content of a file. Curl's standard input is inlined in the job file. So is a file that
// contains text like placeholders, which the job would otherwise replace.
func (c *command) addFile(name string, file partContent) error {
	text, err := c.read(file.data)
	isTemplate := err == nil && strings.Contains(text, "${") && utf8.ValidString(text)
	switch isInput := file.data == "-"; {
	case isInput && err != nil:
		return err
	case isInput:
		text = convertVariables(text, inHeader)
	case !isTemplate:
		c.parts = append(c.parts, part{name, file.written("file", c.fileName(file.data))})
		return nil
	default:
		text = escapeLiteral(text)
	}
	if !file.hasFileName {
		file.hasFileName, file.fileName = true, filepath.Base(file.data)
	}
	c.parts = append(c.parts, part{name, file.written("text", quote(text))})
	return nil
}

// written returns a part in YAML, with its content under key.
func (p partContent) written(key, content string) string {
	if key == "text" && p.kind == "" && !p.hasFileName {
		return content
	}
	text := "{" + key + ": " + content
	if p.hasFileName {
		text += ", name: " + quote(convertVariables(p.fileName, inHeader))
	}
	if p.hasKind || p.kind != "" {
		text += ", type: " + quote(convertVariables(p.kind, inHeader))
	}
	return text + "}"
}

// fileTypes are the content types that curl knows.
var fileTypes = map[string]string{
	".gif": "image/gif", ".jpg": "image/jpeg", ".jpeg": "image/jpeg", ".png": "image/png", ".svg": "image/svg+xml",
	".txt": "text/plain", ".htm": "text/html", ".html": "text/html", ".pdf": "application/pdf",
	".xml": "application/xml",
}

// readPart reads the content of a part and its options, up to one of the characters in end.
func (c *command) readPart(text, end string) (p partContent, rest string) {
	p.data, rest = formWord(strings.TrimLeft(text, " \t"), end)
	for strings.HasPrefix(rest, ";") {
		rest = strings.TrimLeft(rest[1:], " \t")
		name, value, _ := strings.Cut(rest, "=")
		switch strings.ToLower(name) {
		case "type":
			at := strings.IndexAny(value+";", ";"+end)
			p.hasKind, p.kind, rest = true, strings.TrimSpace(value[:at]), value[at:]
		case "filename":
			p.hasFileName = true
			p.fileName, rest = formWord(strings.TrimLeft(value, " \t"), end)
		default:
			var option string
			option, rest = formWord(rest, end)
			if p.hasKind && name != "headers" && name != "encoder" {
				p.kind += "; " + option // a parameter, such as charset=utf-8
			} else if option != "" {
				c.note("not taken over: %s of a part", displayText(option))
			}
		}
	}
	return p, rest
}

// formWord reads a text up to a semicolon, or up to one of the characters in end. A quoted text may contain these
// characters.
func formWord(text, end string) (word, rest string) {
	if strings.HasPrefix(text, `"`) {
		var out strings.Builder
		for i := 1; i < len(text); i++ {
			switch {
			case text[i] == '\\' && i+1 < len(text) && (text[i+1] == '\\' || text[i+1] == '"'):
				i++
				out.WriteByte(text[i])
			case text[i] == '"':
				rest = text[i+1:]
				return out.String(), rest[strings.IndexAny(rest+";", ";"+end):]
			default:
				out.WriteByte(text[i])
			}
		}
	}
	at := strings.IndexAny(text+";", ";"+end)
	return strings.TrimRight(text[:at], " \t"), text[at:]
}
