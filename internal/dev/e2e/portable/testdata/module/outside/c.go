package outside

// #include <stdlib.h>
import "C"

func callC() { C.abs(1) }
