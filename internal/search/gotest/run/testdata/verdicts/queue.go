// Package verdicts has a test for each way in which a run can end. A comment marks each line that a key must name.
package verdicts

func send(c chan int) {
	c <- 1 // send
}
