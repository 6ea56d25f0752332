// Added to package runtime by windtunnel: the scheduling points of operations on files. Nothing here allocates.

package runtime

import (
	shm "internal/goos"
	_ "unsafe"
)

// seededHasFilePoints reports whether operations on files are points. The disk of a node has points of its own.
//
//go:linkname seededHasFilePoints
func seededHasFilePoints() bool {
	return seededInBubble() && seeded.run.Flags&shm.FlagFilePoints != 0 && seeded.run.Started != 0 && seededNode == nil
}

// seededIsTemporary reports whether a name leads into the TMPDIR of the run.
//
//go:linkname seededIsTemporary
func seededIsTemporary(name string) (is bool) {
	systemstack(func() { _, is = seededLocate(name) })
	return is
}

// seededFilePoint is the point before an operation on one path, or on two. The access shm.Signals stands for a write
// that also adds or removes an entry of the path's folder. Such changes of a folder commute with each other, and
// conflict with listing or removing it.
//
//go:linkname seededFilePoint
func seededFilePoint(operation string, access shm.Access, name, second string) {
	if name == "" || !seededHasFilePoints() {
		return
	}
	gp, changesFolder := getg(), access == shm.Signals
	if changesFolder {
		access = shm.Writes
	}
	var objects [shm.MaxObjects]uint64
	systemstack(func() {
		objects[0], objects[1] = seededPathObjects(name, changesFolder)
		if second != "" {
			objects[2], objects[3] = seededPathObjects(second, changesFolder)
		}
		if seededLogs() && !gp.seeded.exempt { // an exempt goroutine is never delayed or recorded
			entry := seededLogEntry(gp, shm.NamesPaths)
			entry.Point++
			entry.Objects, entry.Stack = objects, seededLogPaths(operation, name, second, &objects)
		}
	})
	before := gp.seeded.points
	seededPointAt(uintptr(objects[0]), access, nil, 0)
	if gp.seeded.points != before && seeded.run.ModuleLen != 0 && !gp.seeded.exempt { // visits need the module's path
		frame := getfp()
		systemstack(func() { seededVisitPaths(gp, frame, operation, access, &objects) })
	}
}

// seededPathObjects returns the ID by which points identify a path and, with changesFolder, the ID of its folder.
func seededPathObjects(name string, changesFolder bool) (file, folder uint64) {
	_, path := seededPortablePath(name)
	end := len(path)
	for end > 0 && path[end-1] != '/' {
		end--
	}
	if changesFolder {
		folder = shm.PathObject(path[:max(end-1, 0)])
	}
	return shm.PathObject(path), folder
}

// seededPortablePath returns the clean path of a name, which is valid until the next call. If the path lies in a folder
// whose name differs between runs, path is relative to it, and start is its placeholder, such as "$TMPDIR".
func seededPortablePath(name string) (start, path string) {
	path, isTemporary := seededLocate(name)
	if isTemporary {
		return "$TMPDIR", path[len(seededResolveIn(&seededView.temporary, gogetenv("TMPDIR"))):]
	}
	if first := seededZones().Folder(shm.ZoneStart); shm.IsBelow(path, first) { // the first working directory
		return ".", path[len(first):]
	}
	if home := seededZones().Folder(shm.ZoneHome); shm.IsBelow(path, home) {
		return "$HOME", path[len(home):]
	}
	return "", path
}

// seededVisitPaths records a shm.Visit (a point and its code site) for each object of an operation. The site includes
// the operation, so each step of os.WriteFile has its own, as has the cleanup of t.TempDir, which has no module line.
func seededVisitPaths(gp *g, frame uintptr, operation string, access shm.Access, objects *[shm.MaxObjects]uint64) {
	v, _ := seededVisitAt(gp, frame)
	v.Site = (v.Site*62+v.Dependency)*62 + seededLineHash(operation, 0)
	v.Dependency, v.Inner = 0, 0
	for i, object := range objects {
		v.Object, v.Access = object, access
		if i%2 == 1 {
			v.Access = shm.Signals
		}
		if object != 0 {
			seededAddVisit(v)
		}
	}
}

// seededLogPaths returns the value of shm.Operation.Stack for the text of an operation and its paths.
func seededLogPaths(operation, name, second string, objects *[shm.MaxObjects]uint64) uint32 {
	return seededLogText(seededHash(shm.HashFile(operation), objects[0], objects[2]), func() {
		seededLog.line.write(operation)
		for _, name := range [...]string{name, second} {
			if name != "" {
				start, path := seededPortablePath(name)
				seededLog.line.write("\t")
				seededLog.line.write(start)
				seededLog.line.write(path)
			}
		}
		seededLogLine()
	})
}
