package convert

import (
	"fmt"
	"iter"
	"maps"
	"math"
	"regexp"
	"slices"
)

// Limits of the value that is generated for one parameter or request body of an OpenAPI description.
const (
	maxValueDepth    = 16
	maxValueBytes    = 64 << 10
	maxOptionalDepth = 4       // optional properties are left out below this level of nesting
	maxOptionalBytes = 2 << 10 // they are also left out at shallower levels, until the value fits in this size

	maxValueSteps = 50_000    // the work of one attempt; a step is about one keyword or value
	maxTotalSteps = 5_000_000 // the work for all values of a description
)

// generator makes values for schemas. It proposes candidates, examples first, and takes the first one that is valid. A
// candidate with placeholders stands for many values, so its verdict is that it fits always, never, or perhaps.
//
// A node is a part of the description. node.markRead marks it as converted, and node.peek returns a field without
// marking anything.
type generator struct {
	files          *files
	refHasSiblings bool // since OpenAPI 3.1, the keywords beside a $ref apply
	// patterns caches the compiled pattern keywords.
	patterns map[*node]*regexp.Regexp
	// checking has the pairs of a schema and a value that are being checked now.
	checking   map[application]bool
	totalSteps int

	// The state of one attempt.
	steps         int
	optionalDepth int       // optional properties are generated above this level of nesting
	nextDepth     int       // the largest optionalDepth that would leave out a property of this attempt; -1 if none
	ancestors     [][]*node // the schemas of the values that contain the current one
}

// goal describes the value to generate.
type goal struct {
	schemas  []*node           // the value must fit all of these schemas
	examples []*node           // preferred to the schemas' own examples
	decided  []*node           // the oneOf and anyOf keywords whose chosen alternative is already in schemas
	tags     map[string]string // the values of discriminator properties
	unique   bool              // the value must be a constant that differs from every value in others
	others   []*value
}

// generate returns a value for a parameter or body, and notes in r what may be wrong with it. It returns nil if there
// is none within the limits. The argument what names the parameter or body in those notes.
func (g *generator) generate(r *request, what string, want goal) *value {
	for g.optionalDepth = maxOptionalDepth; g.optionalDepth >= 0; g.optionalDepth = g.nextDepth {
		if g.totalSteps > maxTotalSteps {
			r.note("not taken over: %s, because the values before it have used up the limit of %d steps",
				what, maxTotalSteps)
			return nil
		}
		g.steps, g.nextDepth = 0, -1
		v, result := g.search(want)
		limit := maxOptionalBytes
		if g.nextDepth < 0 {
			limit = maxValueBytes
		}
		if v != nil && g.steps <= maxValueSteps && len(v.json(escapeLiteral, true)) <= limit {
			r.noteValue(what, v, result)
			return v
		}
	}
	r.note("not taken over: %s, for which no value was found within the limits of %d KiB, %d levels and %d steps",
		what, maxValueBytes>>10, maxValueDepth, maxValueSteps)
	return nil
}

func (r *request) noteValue(what string, v *value, result verdict) {
	if result.fit != fitAlways {
		r.note("not taken over: %s. Edit %s, which may not be valid", result.keyword.path(), what)
	}
	var omitted, rejected []string
	v.walk(func(part *value) {
		omitted = append(omitted, part.omitted...)
		for _, example := range part.rejected {
			rejected = append(rejected, example.markRead().path())
		}
	})
	r.noteList("not taken over (invalid for the schema)", rejected)
	r.noteList("optional properties left out of "+what, omitted)
}

// spendBudget counts work, and reports whether the attempt is still within its limit.
func (g *generator) spendBudget(steps int) bool {
	if g.steps <= maxValueSteps {
		g.steps += steps
		g.totalSteps += min(steps, maxValueSteps)
	}
	return g.steps <= maxValueSteps
}

// bytesPerStep converts the size of a value to work.
const bytesPerStep = 8

// copyOf converts a node of the description to a value. It returns nil if that exceeds the limit of work.
func (g *generator) copyOf(n *node) *value {
	if !g.spendBudget(1) || !g.spendBudget(n.size()/bytesPerStep) {
		return nil
	}
	return valueOf(n)
}

// flatten returns the schemas with all that they include by $ref and allOf, each once.
func (g *generator) flatten(schemas []*node) (all []*node) {
	seen := map[*node]bool{}
	var add func(schema *node)
	add = func(schema *node) {
		if !schema.is(kindObject) || seen[schema] || !g.spendBudget(1) {
			return
		}
		seen[schema] = true
		ref := schema.peek("$ref")
		if !ref.is(kindString) || g.refHasSiblings {
			all = append(all, schema)
			if parts := schema.peek("allOf"); parts.is(kindList) {
				for _, part := range parts.children {
					add(part)
				}
			}
		}
		if ref.is(kindString) {
			add(g.files.follow(ref))
		}
	}
	for _, schema := range schemas {
		add(schema)
	}
	return all
}

// search returns the candidate that fits best, the first if several fit equally well, or nil if there is no candidate.
func (g *generator) search(want goal) (best *value, result verdict) {
	var rejected []*node
	for v, example := range g.candidates(want) {
		if !g.spendBudget(1) {
			break
		}
		checked := g.checkAll(want.schemas, v)
		if want.unique && (v.placeholder != "" || g.differs(v, want.others) == fitNever) {
			continue
		}
		if best == nil || checked.fit > result.fit {
			best, result = v, checked
			best.rejected = append(best.rejected, rejected...)
		}
		if checked.fit == fitAlways {
			example.markRead()
			break
		}
		if example != nil && !slices.Contains(rejected, example) {
			rejected = append(rejected, example)
		}
	}
	return best, result
}

// candidates yields values in the order of preference, each with the example that it is a copy of, if any.
func (g *generator) candidates(want goal) iter.Seq2[*value, *node] {
	return func(yield func(*value, *node) bool) {
		all := g.flatten(want.schemas)
		for _, example := range slices.Concat(want.examples, examplesOf(all)) {
			v := g.copyOf(example)
			if v == nil {
				return
			}
			if v.kind != kindString && v.text != "" && slices.Equal(typeNames(all), []string{"string"}) {
				v.kind = kindString // YAML takes 12345 without quotes for a number
			}
			if !yield(v, example) {
				return
			}
		}
		for v := range g.generated(want, all) {
			if v != nil && !yield(v, nil) {
				return
			}
		}
	}
}

func examplesOf(all []*node) (examples []*node) {
	for _, schema := range all {
		examples = append(examples, schema.peek("example"))
		if list := schema.peek("examples"); list.is(kindList) && len(list.children) > 0 {
			examples = append(examples, list.children[0])
		}
		examples = append(examples, schema.peek("default"))
	}
	return slices.DeleteFunc(examples, func(n *node) bool { return n == nil })
}

// generated yields the candidates that are not copied from examples. Some may be nil.
func (g *generator) generated(want goal, all []*node) iter.Seq[*value] {
	for _, schema := range all {
		if constant := schema.peek("const"); constant != nil {
			return lazily([]*node{constant}, g.copyOf)
		}
		if enum := schema.peek("enum"); enum.is(kindList) {
			return lazily(enum.children, g.copyOf)
		}
	}
	for _, schema := range all {
		for _, choice := range []*node{schema.peek("oneOf"), schema.peek("anyOf")} {
			if choice.is(kindList) && !slices.Contains(want.decided, choice) {
				return g.alternatives(want, all, choice)
			}
		}
	}
	return func(yield func(*value) bool) {
		for _, name := range typeNames(all) {
			for _, v := range g.ofType(name, want, all) {
				if !yield(v) {
					return
				}
			}
		}
	}
}

// lazily yields one value for each node, and makes it only when it is needed.
func lazily(nodes []*node, valueFor func(*node) *value) iter.Seq[*value] {
	return func(yield func(*value) bool) {
		for _, n := range nodes {
			if !yield(valueFor(n)) {
				return
			}
		}
	}
}

// alternatives yields a value for each alternative of a oneOf or anyOf.
func (g *generator) alternatives(want goal, all []*node, choice *node) iter.Seq[*value] {
	options := choice.children
	included := func(option *node) bool { return slices.Contains(all, g.files.resolve(option)) }
	if at := slices.IndexFunc(options, included); at >= 0 {
		options = options[at : at+1] // the schema is itself one of the subtypes
	}
	return lazily(options, func(option *node) *value {
		if !g.spendBudget(1 + len(want.schemas)) {
			return nil
		}
		narrowed := want
		narrowed.examples = nil
		narrowed.schemas = append(slices.Clip(want.schemas), option)
		narrowed.decided = append(slices.Clip(want.decided), choice)
		if property, tag := tagOf(choice.parent.peek("discriminator"), option); tag != "" {
			narrowed.tags = map[string]string{property: tag}
			maps.Copy(narrowed.tags, want.tags)
		}
		v, _ := g.search(narrowed)
		return v
	})
}

var schemaName = regexp.MustCompile(`[^/]*$`)

// tagOf returns the property and the value by which a discriminator selects an alternative.
func tagOf(discriminator, option *node) (property, tag string) {
	ref := option.peekText("$ref")
	if discriminator == nil || ref == "" {
		return "", ""
	}
	property, tag = discriminator.field("propertyName").text(), schemaName.FindString(ref)
	if mapping := discriminator.field("mapping"); mapping.is(kindObject) {
		for _, entry := range mapping.markRead().children {
			if entry.scalar == ref || entry.scalar == tag {
				return property, entry.key
			}
		}
	}
	return property, tag
}

// typeNames returns the types to try, null last. Without a type, the other keywords show what the schemas are about.
func typeNames(all []*node) []string {
	for _, schema := range all {
		if names := typesOf(schema); len(names) > 0 {
			if at := slices.Index(names, "null"); at >= 0 {
				names = append(slices.Delete(names, at, at+1), "null")
			}
			return names
		}
	}
	switch {
	case hasAny(all, "properties", "required", "additionalProperties", "minProperties", "discriminator"):
		return []string{"object"}
	case hasAny(all, "items", "prefixItems", "minItems"):
		return []string{"array"}
	case hasAny(all, "minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf"):
		return []string{"number"}
	}
	return []string{"string", "number"}
}

func hasAny(all []*node, keywords ...string) bool {
	return slices.ContainsFunc(all, func(schema *node) bool {
		return slices.ContainsFunc(keywords, func(keyword string) bool { return schema.peek(keyword) != nil })
	})
}

// countRange returns the tightest bounds that the schemas put on a length or count.
func countRange(all []*node, minKeyword, maxKeyword string) (least, most int) {
	most = math.MaxInt32
	for _, schema := range all {
		least = max(least, countOf(schema.peek(minKeyword), least))
		most = min(most, countOf(schema.peek(maxKeyword), most))
	}
	return least, most
}

func (g *generator) ofType(name string, want goal, all []*node) []*value {
	switch name {
	case "object":
		return g.objects(all, want.tags)
	case "array":
		return g.lists(all)
	case "integer", "number":
		return numbers(all, len(want.others))
	case "boolean":
		return []*value{{kind: kindBool, text: "true"}, {kind: kindBool, text: "false"}}
	case "null":
		return []*value{{kind: kindNull}}
	}
	return g.strings(all, len(want.others))
}

// child generates an item or property. It returns nil where a schema contains itself, or is nested too deeply.
func (g *generator) child(want goal) (*value, verdict) {
	isSame := func(schemas []*node) bool { return slices.Equal(schemas, want.schemas) }
	if len(g.ancestors) >= maxValueDepth || slices.ContainsFunc(g.ancestors, isSame) {
		return nil, verdict{}
	}
	g.ancestors = append(g.ancestors, want.schemas)
	defer func() { g.ancestors = g.ancestors[:len(g.ancestors)-1] }()
	return g.search(want)
}

// collect returns what each schema requires of an item or property.
func collect(all []*node, of func(schema *node) *node) (schemas []*node) {
	for _, schema := range all {
		if s := of(schema); s != nil {
			schemas = append(schemas, s)
		}
	}
	return schemas
}

// lists returns a list with at least one item, if that is possible.
func (g *generator) lists(all []*node) []*value {
	least, most := countRange(all, "minItems", "maxItems")
	count, unique := max(least, 1), false
	for _, schema := range all {
		if prefix := schema.peek("prefixItems"); prefix != nil {
			count = max(count, len(prefix.children))
		}
		unique = unique || schema.peekText("uniqueItems") == "true"
	}
	list := &value{kind: kindList}
	for i := 0; i < min(count, most) && g.spendBudget(1); i++ {
		want := goal{schemas: collect(all, func(schema *node) *node { return itemSchema(schema, i) })}
		if unique && count > 1 {
			want.unique, want.others = true, list.children
		}
		item, result := g.child(want)
		if item == nil || result.fit == fitNever && i >= max(least, 1) {
			break
		}
		list.children = append(list.children, item)
	}
	return []*value{list}
}

// propertyNames returns the names of the properties in alphabetical order, and which of them are required.
func propertyNames(all []*node) (names []string, required map[string]bool) {
	required = map[string]bool{}
	for _, schema := range all {
		if properties := schema.peek("properties"); properties.is(kindObject) {
			for _, property := range properties.children {
				names = append(names, property.key)
			}
		}
		if list := schema.peek("required"); list.is(kindList) {
			for _, name := range list.children {
				names, required[name.scalar] = append(names, name.scalar), true
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names), required
}

// objects returns an object with its optional properties, and one with only the required ones.
func (g *generator) objects(all []*node, tags map[string]string) []*value {
	names, required := propertyNames(all)
	least, most := countRange(all, "minProperties", "maxProperties")
	for i := 1; len(names) < least && g.spendBudget(1); i++ {
		names = append(names, fmt.Sprintf("property%d", i))
	}
	for _, name := range slices.Sorted(maps.Keys(tags)) {
		required[name] = true
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	full, minimal := &value{kind: kindObject}, &value{kind: kindObject}
	optional := 0
	for _, name := range names {
		want := goal{schemas: collect(all, func(schema *node) *node { return propertySchema(schema, name) })}
		if !g.spendBudget(1+len(all)) || g.isReadOnly(want.schemas...) {
			continue
		}
		count := len(required) + optional
		var v *value
		var result verdict
		if tag := tags[name]; tag != "" {
			v = &value{kind: kindString, text: tag}
		} else if required[name] || count < least {
			v, result = g.child(want)
		} else if count < most && len(g.ancestors) < g.optionalDepth {
			g.nextDepth = max(g.nextDepth, len(g.ancestors))
			v, result = g.child(want)
		}
		switch {
		case v != nil && required[name]:
			v.key = name
			full.children, minimal.children = append(full.children, v), append(minimal.children, v)
		case v != nil && result.fit == fitAlways:
			v.key = name
			full.children, minimal.omitted = append(full.children, v), append(minimal.omitted, name)
			optional++
		case !required[name]:
			full.omitted, minimal.omitted = append(full.omitted, name), append(minimal.omitted, name)
		}
	}
	return []*value{full, minimal}
}
