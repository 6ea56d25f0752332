package invariant

// orderedMap is a map that keeps its values, called records, in insertion order, so that a deterministic run may
// iterate over it. It caches the last lookup, because most lookups repeat the previous key.
type orderedMap[K comparable, V any] struct {
	at     map[K]*V
	order  []*V
	last   K  // the key of the latest successful lookup
	record *V // the record of that key; nil before the first lookup
}

// get returns the record of a key. It adds a zero record if there is none.
func (t *orderedMap[K, V]) get(key K) *V {
	if v := t.find(key); v != nil {
		return v
	}
	if t.at == nil {
		t.at = map[K]*V{}
	}
	v := new(V)
	t.at[key] = v
	t.order = append(t.order, v)
	t.last, t.record = key, v
	return v
}

// find returns the record of a key, or nil if there is none.
func (t *orderedMap[K, V]) find(key K) *V {
	if t.record != nil && t.last == key {
		return t.record
	}
	v := t.at[key]
	if v != nil {
		t.last, t.record = key, v
	}
	return v
}
