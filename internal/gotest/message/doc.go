// Package message compares the messages of failures. A line such as t.Fatal(err) fails in many ways, and two messages
// of one failure still differ in their values. A [Gist] is what they have in common.
//
// The comparison goes by the form of words, and knows no library of assertions. It takes a random name without digits
// for a word, and does not tell errors apart that differ only in a number.
package message
