package shm

// The limits of Names.
const (
	MaxNameRecords = 1024
	MaxAddresses   = 16 // per name, not counting the addresses of Resolver.Dead
	MaxDead        = 4  // the largest Resolver.Dead
)

// DeadAddresses is the first of 256 addresses at which nothing responds. AddressOf returns none of them.
const DeadAddresses = 10 << 24

// Resolver says how the name lookups of a node behave.
type Resolver struct {
	Delay int64 // in ns
	Fails bool
	Dead  int // the number of dead addresses that precede the real addresses
}

// NameRecord is one address of a name.
type NameRecord struct {
	Name    uint64 // the name's hash, as AddressOf computes it
	Address uint64
}

// Names is the name service as one node sees it. A name without records resolves to AddressOf(name).
type Names struct {
	Resolver
	Lookups uint64 // written by the node: the number of lookups that it has made
	Count   int
	Records [MaxNameRecords]NameRecord
}

// Resolve returns the addresses of a name, and their number.
func (n *Names) Resolve(name string) (addresses [MaxDead + MaxAddresses]uint64, count int) {
	n.Lookups++
	for ; count < n.Dead; count++ {
		addresses[count] = DeadAddresses + MaxAddresses + 1 + uint64(count)
	}
	key := AddressOf(name)
	addresses[count] = key
	for _, record := range n.Records[:n.Count] {
		if record.Name == key {
			addresses[count] = record.Address
			count++
		}
	}
	return addresses, max(count, n.Dead+1)
}
