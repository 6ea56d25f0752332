// Package oracle judges a load test that the built windtunnel command has run. It uses only what can be seen from
// outside: the command's output, and the request log of the target, which is the server under load.
//
// Its rules are the promises of the manual. It imports nothing of the product, so it shares no mistake with it. All
// times are in seconds since the command was started.
//
// [Judge] takes the [Evidence] of a run. Where the target's log cannot decide a rule, the rule does not apply. So a run
// with several outages may end without a verdict, but not with a wrong verdict.
package oracle
