package stats

// Pending returns how many closed windows have changed since they were last taken, and so would be returned by
// TakeClosed.
func (c *Collector) Pending(now Time) int {
	c.advance(now)
	c.closeReported()
	return len(c.pending)
}
