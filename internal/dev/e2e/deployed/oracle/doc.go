// Package oracle judges a run of the shipped command by what its user and the owner of its target have seen.
//
// Its rules are the promises of the manual. It imports nothing of the product, so it shares no mistake with it. All
// times are in seconds since the command was started.
//
// [Judge] takes the [Evidence] of a run. Where the target's log cannot decide a rule, the rule does not apply. So a run
// with several outages may end without a verdict, but not with a wrong verdict.
package oracle
