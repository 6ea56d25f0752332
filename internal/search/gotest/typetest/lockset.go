package typetest

import (
	"go/ast"
	"go/types"

	"golang.org/x/tools/go/types/typeutil"
)

// lockset has the weakest protection (no lock, a read lock or an exclusive lock) with which a method reads and writes
// each field and variable of the package. It does not distinguish locks, or instances of a type. So it only suggests
// which methods to call concurrently, and the race detector decides whether they race.
type lockset struct {
	reads, writes map[*types.Var]protection // A plain write counts as a read, too.
	visited       map[*ast.FuncDecl]protection
}

// lacksLock reports whether the method of l accesses a variable with too weak a lock, given how a second method, whose
// lockset is other, accesses the variable.
func (l *lockset) lacksLock(other *lockset) bool {
	for v, held := range l.reads {
		if _, isWritten := other.writes[v]; isWritten && held == unprotected {
			return true
		}
	}
	for v, held := range l.writes {
		if also, isRead := other.reads[v]; isRead && (held == unprotected || held == readLocked && also == held) {
			return true
		}
	}
	return false
}

func (p *Package) locksetOf(f *types.Func) *lockset {
	if p.locksets == nil {
		p.locksets = map[*types.Func]*lockset{}
	}
	if p.locksets[f] == nil {
		p.locksets[f] = &lockset{
			map[*types.Var]protection{}, map[*types.Var]protection{}, map[*ast.FuncDecl]protection{},
		}
		p.addAccesses(p.locksets[f], f, unprotected)
	}
	return p.locksets[f]
}

// weaken lowers the protection of a key, and reports whether that has changed it.
func weaken[K comparable](all map[K]protection, key K, held protection) bool {
	if before, ok := all[key]; ok && before <= held {
		return false
	}
	all[key] = held
	return true
}

// addAccesses adds the accesses of a function to l. outer is the lock that the function's caller holds.
func (p *Package) addAccesses(l *lockset, function *types.Func, outer protection) {
	for _, f := range p.bodiesOf(function) {
		if !weaken(l.visited, f, outer) {
			continue
		}
		direct := p.directEffects(f) // what f does itself, without its callees
		heldAt := func(n ast.Node) protection {
			if !direct.does(locks) {
				return outer
			}
			return max(outer, p.protectionAt(f, n.Pos()))
		}
		ast.Inspect(f.Body, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.CompositeLit: // The keys of a literal name fields, but do not access them.
				return false
			case *ast.CallExpr:
				if callee, ok := typeutil.Callee(p.info, n).(*types.Func); ok && callee.Pkg() == p.types {
					p.addAccesses(l, callee, heldAt(n))
				} else if ok && isSyncPackage(callee.Pkg()) {
					p.addAtomicWrites(l, n, direct)
					return false
				}
			case *ast.Ident:
				if v, ok := p.info.Uses[n].(*types.Var); ok && (v.IsField() || direct.uses[v]) {
					weaken(l.reads, v.Origin(), heldAt(n))
					if direct.writtenNames[n] {
						weaken(l.writes, v.Origin(), heldAt(n))
					}
				}
			}
			return true
		})
	}
}

// addAtomicWrites records the variables that a call of package sync or sync/atomic changes as protected writes, so that
// an unsynchronized read of such a variable counts as lacking a lock.
func (p *Package) addAtomicWrites(l *lockset, call *ast.CallExpr, direct effects) {
	for name := range direct.writtenNames {
		if v, ok := p.info.Uses[name].(*types.Var); ok && contains(call, name.Pos()) {
			weaken(l.writes, v.Origin(), exclusive)
		}
	}
}
