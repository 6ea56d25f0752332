package control

// The actions of the driver of windtunnel races. The command builds that from its own source, so they may change.
const (
	// Calls asks what a stand-in has received since ForgetCalls. Reply.Streams has the bytes of each connection, and
	// Reply.Absent means that there were too many.
	Calls       Action = "calls"
	ForgetCalls Action = "forget calls"
	// ShiftPorts changes the ports from which later connections seem to come. Each Request.Number gives other ones.
	ShiftPorts Action = "shift ports"
)
