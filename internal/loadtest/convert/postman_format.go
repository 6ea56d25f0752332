package convert

import (
	"encoding/json"
	"fmt"
	"strings"
)

// collection is what is needed of a Postman collection. Only small libraries read the format, none of them maintained.
type collection struct {
	Info struct{ Name string }
	item
	Variable []keyValue
}

// item is a request, or a folder of items.
type item struct {
	Name    string
	Item    []item
	Request *postmanRequest
	Auth    *postmanAuth
	Event   []struct {
		Listen string
		Script struct{ Exec lines }
	}
}

type keyValue struct {
	Key, ID  string // variables of version 2.0 have an id
	Value    plain
	Type     string
	Src      plain
	Disabled bool
}

type postmanRequest struct {
	Method string
	URL    postmanURL
	Header headerList
	Auth   *postmanAuth
	Body   *struct {
		Mode, Raw            string
		URLEncoded, FormData []keyValue
		File                 struct{ Src plain }
		GraphQL              *struct{ Query, Variables string }
		Options              struct{ Raw struct{ Language string } }
	}
}

// UnmarshalJSON implements json.Unmarshaler. A request may be just its URL.
func (r *postmanRequest) UnmarshalJSON(data []byte) error {
	if json.Unmarshal(data, &r.URL.Raw) == nil {
		return nil
	}
	type object postmanRequest
	return json.Unmarshal(data, (*object)(r))
}

// headerList are headers, which may be written as lines of one text.
type headerList []keyValue

// UnmarshalJSON implements json.Unmarshaler.
func (h *headerList) UnmarshalJSON(data []byte) error {
	var text string
	if json.Unmarshal(data, &text) != nil {
		return json.Unmarshal(data, (*[]keyValue)(h))
	}
	for line := range strings.Lines(text) {
		if name, value, found := strings.Cut(strings.TrimSpace(line), ":"); found {
			*h = append(*h, keyValue{Key: name, Value: plain(strings.TrimSpace(value))})
		}
	}
	return nil
}

// plain is a value of any type, as a text.
type plain string

// UnmarshalJSON implements json.Unmarshaler.
func (p *plain) UnmarshalJSON(data []byte) error {
	var text string
	if json.Unmarshal(data, &text) != nil {
		text = string(data)
	}
	if text != "null" {
		*p = plain(text)
	}
	return nil
}

// lines is a text that may be written as a list of its lines.
type lines string

// UnmarshalJSON implements json.Unmarshaler.
func (l *lines) UnmarshalJSON(data []byte) error {
	var all []string
	if json.Unmarshal(data, &all) == nil {
		*l = lines(strings.Join(all, "\n"))
		return nil
	}
	return json.Unmarshal(data, (*string)(l))
}

// postmanURL is a text, or an object that has it as raw.
type postmanURL struct {
	Raw      string
	Variable []keyValue
}

// UnmarshalJSON implements json.Unmarshaler.
func (u *postmanURL) UnmarshalJSON(data []byte) error {
	if json.Unmarshal(data, &u.Raw) == nil {
		return nil
	}
	type object postmanURL
	return json.Unmarshal(data, (*object)(u))
}

// postmanAuth has the values of one kind of authentication. Version 2.0 has an object, 2.1 a list of keys and values.
type postmanAuth struct {
	kind   string
	values map[string]plain
}

// UnmarshalJSON implements json.Unmarshaler.
func (a *postmanAuth) UnmarshalJSON(data []byte) error {
	var all map[string]json.RawMessage
	if err := json.Unmarshal(data, &all); err != nil || all == nil {
		return err
	}
	if err := json.Unmarshal(all["type"], &a.kind); err != nil {
		return fmt.Errorf("auth: %w", err)
	}
	a.values = map[string]plain{}
	if len(all[a.kind]) == 0 { // noauth
		return nil
	}
	var list []keyValue
	if json.Unmarshal(all[a.kind], &list) == nil {
		for _, v := range list {
			a.values[v.Key] = v.Value
		}
		return nil
	}
	return json.Unmarshal(all[a.kind], &a.values)
}
