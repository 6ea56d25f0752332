// Package sourcetree undoes what the runs of tests write into their module, so that no run sees the files of another.
// A property test, for example, saves its failing input in testdata, and the next run would begin with that input.
//
// A run reports the paths that it has passed to package os, and only those are touched, unless the run was stopped.
// Not promised: the writes of child processes, of C code and through os.Root, and the old content of Go files, of large
// files, and of files outside of the package's folder and its testdata.
//
//simvet:outside it reads and writes real files
package sourcetree
