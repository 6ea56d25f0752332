// Added to package user by windtunnel: the private home folder of a run.

package user

import (
	"internal/filepathlite"
	"internal/stringslite"
	_ "unsafe"
)

//go:linkname seededHome runtime.seededHome
func seededHome() string

// seededMoveHome gives the current user the run's private home folder, if it has one.
func (u *User) seededMoveHome() {
	if home := seededHome(); home != "" {
		u.HomeDir = filepathlite.FromSlash(stringslite.Clone(home)) // Clone it: the next run reuses that memory.
	}
}
