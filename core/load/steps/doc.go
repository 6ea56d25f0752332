// Package steps is the load engine for iterations: arrivals that use a row of a data file, or that consist of several
// requests. Later ones can use values from the responses to earlier ones. It implements load.Engine with the client of
// package load/http.
//
// An arrival is one iteration, by a new user with a cookie jar of its own. It is counted once, and ends with its first
// step that fails. Its time is that of the whole iteration, pauses included. Its requests are counted apart from it, in
// all and by the names of the steps, with their own causes and response times (load.RequestRecorder).
//
// A user of a closed plan makes all pauses of an iteration, also those of the steps that a failure has left out.
//
// A step that lacks a value which a later step needs has failed, whatever its status.
//
// A step with load.Step.Tries is sent until it succeeds, and each try is a request. The tries are recorded when the
// last one has ended, because they are OK only if that one is. A request that makes the user log in again
// (load.Step.RenewOn) is OK, and its repetition decides.
//
// Requests without placeholders are built once, others once for each iteration.
//
//simvet:outside it sends real requests; simulated workers use the scripted engine
package steps
