package memfile

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestASharedValueAndItsFileShareMemory(t *testing.T) {
	shared, err := Share[[2]byte]("test")
	require.NoError(t, err)
	shared.Value[0] = 1
	_, err = shared.File.WriteAt([]byte{2}, 1)
	require.NoError(t, err)
	var inFile [2]byte
	_, err = shared.File.ReadAt(inFile[:], 0)
	require.NoError(t, err)
	require.Equal(t, [2]byte{1, 2}, inFile)
	require.Equal(t, inFile, *shared.Value)
	shared.Close()
	shared.Close()
	require.Nil(t, shared.Value)
}
