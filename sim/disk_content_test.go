package sim

import (
	"bytes"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func (c content) bytes() []byte {
	all := make([]byte, c.size)
	c.read(all, 0)
	return all
}

// Two contents exchange sectors, as a file and its durable version do.
func TestContentsThatShareSectorsBehaveLikeSlices(t *testing.T) {
	const maxSize = 4 * sectorSize
	source := rand.NewChaCha8([32]byte{})
	random := rand.New(source)
	var contents [2]content
	var models [2][]byte
	resized := func(b []byte, size int) []byte { return slices.Concat(b, make([]byte, size))[:size] }
	for range 5000 {
		i := random.IntN(2)
		c, other, at := &contents[i], contents[1-i], random.IntN(maxSize)
		switch first := at / sectorSize; random.IntN(5) {
		case 0:
			c.resize(at)
			models[i] = resized(models[i], at)
		case 1:
			p := make([]byte, random.IntN(max(c.size-at, 0)+1))
			_, _ = source.Read(p)
			c.write(p, at)
			copy(models[i][min(at, c.size):], p)
		case 2:
			if first < len(other.sectors) {
				end := first + 1 + random.IntN(len(other.sectors)-first)
				c.paste(first, other.cut(first, end))
				part := models[1-i][first*sectorSize : min(end*sectorSize, other.size)]
				models[i] = resized(models[i], max(len(models[i]), first*sectorSize+len(part)))
				copy(models[i][first*sectorSize:], part)
			}
		case 3:
			c.invert(at)
			for j := first * sectorSize; j < min((first+1)*sectorSize, c.size); j++ {
				models[i][j] ^= 0xff
			}
		case 4:
			*c, models[i] = other.clone(), slices.Clone(models[1-i])
		}
		p := make([]byte, maxSize)
		require.True(t, bytes.Equal(models[i][min(at, c.size):], p[:c.read(p, at)]))
		require.True(t, bytes.Equal(models[0], contents[0].bytes()) && bytes.Equal(models[1], contents[1].bytes()))
		require.Equal(t, bytes.Equal(models[0], models[1]), contents[0].equal(contents[1]))
	}
}

func TestAFileTakesLittleMoreMemoryThanItsSize(t *testing.T) {
	const size = 8 << 20
	disk := NewWorld(Config{}).AddNode("a", nil).Disk()
	file, err := disk.Create("large")
	require.NoError(t, err)
	block := bytes.Repeat([]byte("x"), 64<<10)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for at := 0; at < size; at += len(block) {
		_, err = file.WriteAt(block, int64(at))
		require.NoError(t, err)
	}
	require.NoError(t, file.Sync())
	disk.applyCrash(crashLosesAll)
	runtime.ReadMemStats(&after)
	require.Less(t, int(after.TotalAlloc-before.TotalAlloc), size*3/2)
}
