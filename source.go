package windtunnel

import (
	"embed"
	"io/fs"
)

// driverSource has the packages that the driver of `windtunnel races` and the tests of `windtunnel test --types`
// import. Only a package in this folder can embed them all. Tests of these two parts fail if one is missing.
//
//go:embed go.mod internal/abi/*/*.go internal/races/driver/*.go internal/races/journey/*.go internal/db/*/*.go
//go:embed internal/base/eventtext/*.go internal/base/peers/*.go internal/base/textfmt/*.go internal/base/urlroute/*.go
//go:embed internal/base/tcptime/*.go internal/base/strictmath/*.go internal/base/detector/* core/internal/leaf/*.go
//go:embed core/*.go core/internal/bounds/*.go core/load/*.go core/load/*/*.go core/stats/*.go core/wire/*.go
//go:embed core/internal/progress/*.go core/internal/stall/*.go
//go:embed sim/*.go sim/assert/*.go sim/check/*.go sim/check/model/*.go sim/choice/*.go sim/cluster/*.go
//go:embed sim/explore/*.go sim/explore/internal/*/*.go sim/internal/frames/*.go sim/internal/goroutines/*.go
//go:embed sim/internal/inspect/*.go sim/linear/*.go sim/internal/excerpt/*.go sim/internal/source/*.go
//go:embed internal/findings/settings/*.go internal/base/outfile/*.go internal/base/errno/*.go
//go:embed internal/base/netdial/*.go sim/ops/*.go internal/findings/account/*.go internal/base/scratch/*.go
//go:embed sim/story/internal/lines/*.go sim/story/*.go sim/story/internal/race/*.go sim/trace/*.go
var driverSource embed.FS

// DriverSource returns the source of the driver of `windtunnel races`, as it was when this program was built. It is for
// windtunnel's own use, and which files it has may change.
//
// Deprecated: only the command has a use for it. Read the source from the module's folder, which `go list -m` names.
func DriverSource() fs.FS { return driverSource }
