// Package vet has the rules of package simvet, whose comment describes them. It imports only the standard library, so
// that a test which prints a hint or asks the doctor does not depend on golang.org/x/tools.
//
//	Check       judges a package that its caller has loaded
//	Everything  loads one package with the go command, and judges all of its files
//	Quick       finds the commonest mistakes without types
//	Hints       selects those that can have caused the failure of a test
//
//simvet:outside it reads source files
package vet
