package linear

// DecideWithin is Decide with a budget.
var DecideWithin = decide
