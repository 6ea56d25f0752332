// Package message compares the messages of failures. A line such as t.Fatal(err) fails in many ways, and two messages
// of one failure still differ in their values. A [Gist] is what their first lines have in common, which is all that a
// log may have kept. [Vocabulary.Phrases] covers whole messages, and [Vocabulary.Values] returns what both
// leave out.
//
// The comparison goes by the form of words, and knows no library of assertions. Only a [Vocabulary] tells a random
// name without digits from a word.
//
//simvet:outside it reads test binaries
package message
