package account

// These reasons belong to the runs of windtunnel races that share a start of the service.
const (
	// Discarded means that the memory of the service may have affected the run, so its group has begun again.
	Discarded Reason = "discarded with a reused cluster"
	// OnlyReused means that a control run with the same order has passed in a new cluster.
	OnlyReused Reason = "failed only in a reused cluster"
	// Unconfirmed means that no such control run has ended. The run may be a failure of the service.
	Unconfirmed Reason = "failed and could not be repeated"
)

func (r Reason) isExplainedByReuse() bool { return r == Discarded || r == OnlyReused }
