// Command silent is a store that never reports a record.
package main

func main() {}
