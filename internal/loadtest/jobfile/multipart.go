package jobfile

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"mime/multipart"
	"net/textproto"
	"path/filepath"
	"strings"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/internal/base/yamlfile"
)

// multipart sets the body of the request t to a multipart form, and returns the content type. n maps field names to a
// part or a list of parts. n may also be a list of such mappings, in which a name can recur after other names.
func (r *reader) multipart(path string, n yamlfile.Node, t *load.Target) (kind string, err error) {
	body := bodyWriter{t}
	to := multipart.NewWriter(body)
	boundary := to.Boundary()
	groups, isList := n.Items()
	if !isList {
		groups = []yamlfile.Node{n}
	}
	for _, group := range groups {
		if !group.IsMapping() {
			return "", group.Errorf(path, "must be names with a text or a file each, like {photo: {file: a.png}}")
		}
		pairs, err := group.Pairs()
		if err != nil {
			return "", withPath(path, err)
		}
		for _, p := range pairs {
			parts, isList := p.Value.Items()
			if !isList {
				parts = []yamlfile.Node{p.Value}
			}
			for _, part := range parts {
				if err := r.part(join(path, p.Key), part, p.Key, to, body); err != nil {
					return "", err
				}
			}
		}
	}
	if err := to.Close(); err != nil {
		return "", n.Errorf(path, "%v", err)
	}
	// The boundary is derived from the content, so that the same file always gives the same job.
	sum := sha256.New()
	for _, text := range body.texts() {
		sum.Write(bytes.ReplaceAll(*text, []byte(boundary), nil))
	}
	for _, upload := range t.Uploads {
		sum.Write(upload.SHA256)
	}
	own := "windtunnel-" + hex.EncodeToString(sum.Sum(nil)[:16])
	for _, text := range body.texts() {
		*text = bytes.ReplaceAll(*text, []byte(boundary), []byte(own))
	}
	return "multipart/form-data; boundary=" + own, nil
}

// laterParts is how many bytes of a body are reserved for the parts that follow a file.
const laterParts = 16 << 10

// partForm is the error message for a part that has none of the allowed forms.
const partForm = "must be a text, or {file: PATH} or {text: TEXT} with name and type if needed"

// part writes a part of a form. n is a plain text, {file: PATH} or {text: TEXT}. The two mappings may also have the
// keys name and type, for the part's file name and content type.
func (r *reader) part(path string, n yamlfile.Node, field string, to *multipart.Writer, body bodyWriter) error {
	text, isText := n.Text()
	if !isText && !n.IsMapping() {
		return n.Errorf(path, partForm)
	}
	keys := map[string]string{"text": text}
	if !isText {
		clear(keys)
		pairs, err := n.Pairs()
		if err != nil {
			return withPath(path, err)
		}
		for _, p := range pairs {
			text, isText := p.Value.Text()
			known := p.Key == "file" || p.Key == "text" || p.Key == "name" || p.Key == "type"
			if !isText || !known || p.Key == "type" && strings.ContainsAny(text, "\r\n") {
				return p.KeyAt.Errorf(join(path, p.Key), partForm)
			}
			keys[p.Key] = text
		}
		if err := r.completePart(path, n, keys); err != nil {
			return err
		}
	}
	header := textproto.MIMEHeader{"Content-Disposition": {disposition(field, keys["name"])}}
	if keys["type"] != "" {
		header.Set("Content-Type", keys["type"])
	}
	if _, err := to.CreatePart(header); err != nil {
		return n.Errorf(path, "%v", err)
	}
	if file, isFile := keys["file"]; isFile {
		return r.sendFile(join(path, "file"), n, file, load.MaxBody-laterParts, body)
	}
	_, err := body.Write([]byte(keys["text"]))
	return err
}

// completePart checks the keys of a part. For a file, it derives the missing keys name and type from the file's path.
func (r *reader) completePart(path string, n yamlfile.Node, keys map[string]string) error {
	_, isFile := keys["file"]
	_, isText := keys["text"]
	if isFile == isText {
		return n.Errorf(path, partForm)
	}
	if isText {
		return nil
	}
	file, _, err := r.environment.expandVariables(keys["file"])
	if err != nil {
		return n.Errorf(join(path, "file"), "%v", err)
	}
	keys["file"] = file
	if _, named := keys["name"]; !named {
		keys["name"] = filepath.Base(file)
	}
	if _, typed := keys["type"]; !typed {
		keys["type"] = typeOf(file)
	}
	return nil
}

// disposition returns the Content-Disposition header of a part, as browsers write it. If file is empty, the part is a
// text field.
func disposition(field, file string) string {
	escape := strings.NewReplacer(`"`, "%22", "\r", "%0D", "\n", "%0A")
	text := `form-data; name="` + escape.Replace(field) + `"`
	if file != "" {
		text += `; filename="` + escape.Replace(file) + `"`
	}
	return text
}
