// Package retry is the former location of rpc.RetryPolicy.
//
// It remains for programs that import it: a Policy repeats calls until they get a response, and Settled reports whether
// an error is a response.
//
// Deprecated: use package rpc.
package retry

import "github.com/windtunnel/windtunnel/core/rpc"

// Policy configures how calls are repeated.
//
// Deprecated: use rpc.RetryPolicy.
type Policy = rpc.RetryPolicy

// Settled reports whether a retry is pointless.
//
// Deprecated: use rpc.IsPermanent.
func Settled(err error) bool { return rpc.IsPermanent(err) }
