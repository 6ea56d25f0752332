// Package memfile makes files that are in memory only, and values in them that processes share.
//
// [New] returns such a file, which a child process can inherit. [Share] returns a [Shared] value that is stored in such
// a file. Both disappear when the processes that use them have ended, even if they were killed.
//
// Both need Linux; other systems share a [Sparse] file. The package does not synchronize: processes that share a value
// order their accesses themselves.
//
//simvet:outside it is memory that real processes share
package memfile
