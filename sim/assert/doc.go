// Package assert is a copy of [github.com/windtunnel/windtunnel/assert], whose comment describes the assertions.
//
// In code that you deploy, import that package. It is a module that requires nothing, whereas this one brings all
// requirements of windtunnel into your go.mod, and may upgrade yours. A program may use both.
//
// This package cannot forward to the other one: windtunnel would then require that module, and a replace directive for
// windtunnel alone would no longer be enough to build with a clone.
//
//simvet:outside it reports to the process that started this one
package assert
