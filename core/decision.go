package core

import "log/slog"

// DecisionMessage is the message of every log record of an authorization decision. A log handler can find these records
// by it.
const DecisionMessage = "decision"

// LogDecision records that a peer may do something, or why it may not.
func LogDecision(log *slog.Logger, who Peer, what string, refused error) {
	name := who.String()
	if refused == nil {
		log.Info(DecisionMessage, "who", name, "what", what, "allowed", true)
		return
	}
	log.Warn(DecisionMessage, "who", name, "what", what, "allowed", false, "why", refused.Error())
}
