package control

// The actions that the driver of windtunnel races, the test that starts the service and sends its requests, asks of the
// host. They may change between releases, because the command builds the driver from its own source.
const (
	// Calls asks what a stand-in (a mock of an external service) has received since ForgetCalls. Reply.Streams has the
	// bytes of each connection, and Reply.Absent means that there were too many bytes to keep.
	Calls       Action = "calls"
	ForgetCalls Action = "forget calls"
	// ShiftPorts changes the source ports of later connections. Each Request.Number gives different ports.
	ShiftPorts Action = "shift ports"
)
