package account

// The reasons for which the failure of a generated test is only a note. The value of each constant is its explanation.
// The Effect of each is Doubtful: the run may be a real failure.
const (
	Unpromised Reason = "nothing says that the type is safe for concurrent use, and few of its methods lock"
	DeniedUse  Reason = "the type synchronizes, but its comment denies concurrent use"
	Restricted Reason = "a method synchronizes, but its comment forbids some of its calls"
	Aliased    Reason = "the test has read a returned map or slice, which the comment says is no copy"
	Setter     Reason = "a method without a lock writes what no locking method writes, so it may be setup"
	Unlocked   Reason = "neither access is synchronized, and nothing says that these calls may be concurrent"
	Global     Reason = "the variables of the package keep their values, so an earlier run may be the cause"
	Unread     Reason = "a goroutine waits to send, and the program does not receive from the type's channel"
	Unreleased Reason = "the program acquires resources that it does not release, and a call may wait for those"
	OurLeak    Reason = "the test itself has started the goroutines that are left, for a loop or a channel"
	Observed   Reason = "a call only reads while others write several fields, so it may be an inexact statistic"

	KeepsRunning  Reason = "a call or a goroutine keeps running, which a generated argument may have asked for"
	SpinsInWait   Reason = "a call takes time, and another one may spin while it waits for that"
	NeedsOthers   Reason = "it does not recur alone and with more steps"
	InPackageSync Reason = "the race detector names no line of the type, as for a WaitGroup that grows " +
		"while a call waits for it"
	InTestCode   Reason = "it is in the code of a test, such as a stub, which need not be meant for these calls"
	OutOfMemory  Reason = "the values of earlier runs may have used up the memory"
	OutsideCalls Reason = "it is no failure of the generated calls, but of the code that was copied from a test"
	LateClose    Reason = "a call waits until the value is closed, and the calls also panic after that"
	Sequential   Reason = "the same calls also fail one after the other, so their order or an argument " +
		"may not be allowed"
)

// noteReasons returns all reasons for a note, for the manual.
func noteReasons() []Reason {
	return []Reason{
		Unpromised, DeniedUse, Restricted, Aliased, Setter, Unlocked, Global,
		Unread, Unreleased, OurLeak, Observed, KeepsRunning, SpinsInWait, NeedsOthers,
		InPackageSync, InTestCode, OutOfMemory, OutsideCalls, LateClose, Sequential,
	}
}
