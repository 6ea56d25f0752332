package strictmath

import "math/rand/v2"

// The ziggurat method of Marsaglia and Tsang covers the density e^-x with layers of equal area. Layer 0 is the base,
// which includes the tail, and the others are numbered from the top.
const (
	layerArea = 3.949659822581572e-3
	tailStart = 7.69711747013104972
)

type layer struct {
	unit    float32 // the width, divided by 2^32
	inner   uint32  // the number of units that are entirely under the density
	density float32 // the density at the layer's lower edge; layer 0 stores the upper edge of layer 1
}

var ziggurat = stackLayers()

func stackLayers() (layers [256]layer) {
	const units = 1 << 32
	width := 7.697117470131487 // tailStart, as the published tables have it
	base := layerArea / expNeg(width)
	layers[0] = layer{float32(base / units), uint32(width / base * units), 1}
	for i := len(layers) - 1; i > 0; i-- {
		above := max(0, -Log(layerArea/width+expNeg(width)))
		layers[i] = layer{float32(width / units), uint32(above / width * units), float32(expNeg(width))}
		width = above
	}
	return layers
}

// expNeg returns e^-x for x from 0 to tailStart, by Taylor's series.
func expNeg(x float64) float64 {
	sum := 1.0
	for n := 45.0; n > 0; n-- {
		sum = 1 + sum*x/n
	}
	return 1 / sum
}

// ExpFloat64 draws an exponentially distributed number with the mean 1, as random.ExpFloat64 does on amd64.
func ExpFloat64(random *rand.Rand) float64 {
	for {
		bits := random.Uint64()
		index, position := uint8(bits>>32), uint32(bits)
		l := ziggurat[index]
		x := float64(float64(position) * float64(l.unit))
		switch {
		case position < l.inner:
			return x
		case index == 0:
			return tailStart - Log(max(random.Float64(), 0x1p-54))
		}
		height := l.density + float32(float32(random.Float64())*(ziggurat[index-1].density-l.density))
		if height < float32(expNeg(x)) {
			return x
		}
	}
}
