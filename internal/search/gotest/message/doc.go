// Package message compares the messages of failures. A line such as t.Fatal(err) fails in many ways, and two messages
// of one failure still differ in their values. A [Gist] is what their first lines have in common, which is all that a
// log may have kept. [Vocabulary.Phrases] covers whole messages, and [Vocabulary.Values] returns the values that gists
// and phrases leave out.
//
// The comparison tells words from values by their form, and knows no library of assertions. A random name without
// digits looks like a word. Only a [Vocabulary], which has the words of the test binary, recognizes it as a value.
//
//simvet:outside it reads test binaries
package message
