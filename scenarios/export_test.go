package scenarios

// WatchLedger has onRecord called for each record that a gate writes to its ledger, or reads from it.
func (s *Stage) WatchLedger(onRecord func(key string, value []byte, isRead bool)) {
	s.audit.Model.OnRecord = onRecord
}
