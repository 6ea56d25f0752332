// Package early is initialized before package net, and takes until after the first attempt to connect.
package early

import "time"

func init() { time.Sleep(50 * time.Millisecond) }
