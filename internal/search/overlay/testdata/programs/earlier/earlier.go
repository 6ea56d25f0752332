// Package earlier starts goroutines and a timer when it is initialised.
package earlier

import "time"

func init() {
	for range 3 {
		go time.Sleep(time.Hour)
	}
	time.AfterFunc(time.Millisecond, func() { time.Sleep(time.Hour) })
	done := make(chan bool)
	go func() { done <- true }()
	<-done
}
