package program

import (
	"fmt"
	"strings"
)

// Role is what a goroutine does in a Program, a generated concurrent test of a type's operations. Reports name
// goroutines by their roles.
type Role string

// The roles of goroutines. RoleOf returns the role of a goroutine that makes concurrent calls.
const (
	First  Role = "first"  // makes a call before the concurrent goroutines start
	Then   Role = "then"   // makes a call after the concurrent goroutines have returned
	Caller Role = "caller" // one of many goroutines that make the same call
)

// RoleOf returns the role of the goroutine with a number, from 0, among those that make concurrent calls.
func (p Program) RoleOf(number int) Role {
	if p.Crowd() { // many goroutines make the same call
		return Caller
	}
	return Role(fmt.Sprintf("goroutine %d", number+1))
}

// RoleIn returns the role of the goroutine that runs a function, given the function's name in a stack. It returns "" if
// the function belongs to no Program.
func RoleIn(function string) Role {
	name, ok := cutPackage(function)
	name, _, started := strings.Cut(name, ".func")
	number, numbered := strings.CutPrefix(name, "goroutine")
	switch {
	case ok && started && numbered:
		return Role("goroutine " + number)
	case ok && started && name == string(First), ok && started && name == string(Then):
		return Role(name)
	case Internal(function, ""):
		return Caller
	}
	return ""
}
