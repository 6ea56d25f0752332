package vet

import (
	"go/ast"
	"go/token"
	"slices"
	"strings"
)

const (
	allowDirective   = "//simvet:allow"
	worldDirective   = "//simvet:world"
	outsideDirective = "//simvet:outside"

	noOutsideReason = "a package outside of Worlds without a reason: write //simvet:outside and why"
	noUse           = "an exception that excuses nothing: remove it"
	noReason        = "an exception without its reason: write //simvet:allow and why"
)

// InWorld reports whether a comment above the package clause contains //simvet:world: the file runs inside a
// World, although its package as a whole does not.
func InWorld(file *ast.File) bool { return directive(file, worldDirective) != nil }

// checkedFiles returns the files of a package that are checked by default. Normally these are all files. If a comment
// above the package clause of any file contains //simvet:outside, they are only the files with //simvet:world. The
// //simvet:outside comment must give a reason.
func checkedFiles(files []*ast.File) (selected []*ast.File, reports []report) {
	outside := false
	for _, file := range files {
		comment := directive(file, outsideDirective)
		if comment == nil {
			continue
		}
		outside = true
		if strings.TrimSpace(strings.TrimPrefix(comment.Text, outsideDirective)) == "" {
			reports = append(reports, report{comment.Pos(), violation{message: noOutsideReason}})
		}
	}
	selected = slices.Clone(files)
	if outside {
		selected = slices.DeleteFunc(selected, func(file *ast.File) bool { return !InWorld(file) })
	}
	return selected, reports
}

// directive returns the comment with a directive above a file's package clause, or nil.
func directive(file *ast.File, name string) *ast.Comment {
	for _, group := range file.Comments {
		for _, comment := range group.List {
			rest, found := strings.CutPrefix(comment.Text, name)
			if found && comment.Pos() < file.Package && (rest == "" || rest[0] == ' ') {
				return comment
			}
		}
	}
	return nil
}

// An exception is one //simvet:allow comment.
type exception struct {
	comment *ast.Comment
	line    int // the line of code that it applies to
	reason  string
	used    bool
}

// applyExceptions removes the reports that an exception covers, and adds a report for each exception that has no reason
// or covers nothing.
func applyExceptions(fset *token.FileSet, file *ast.File, reports []report) []report {
	exceptions := exceptionsIn(fset, file)
	var kept []report
	for _, r := range reports {
		line := fset.Position(r.pos).Line
		excused := false
		for _, x := range exceptions {
			if x.line == line {
				x.used, excused = true, true
			}
		}
		if !excused {
			kept = append(kept, r)
		}
	}
	for _, x := range exceptions {
		switch {
		case x.reason == "":
			kept = append(kept, report{x.comment.Pos(), violation{message: noReason}})
		case !x.used:
			kept = append(kept, report{x.comment.Pos(), violation{message: noUse}})
		}
	}
	return kept
}

func exceptionsIn(fset *token.FileSet, file *ast.File) []*exception {
	var found []*exception
	var code map[int]bool
	for _, group := range file.Comments {
		for _, comment := range group.List {
			rest, ok := strings.CutPrefix(comment.Text, allowDirective)
			if !ok {
				continue
			}
			if code == nil {
				code = linesWithCode(fset, file)
			}
			line := fset.Position(comment.Pos()).Line
			if !code[line] { // a comment on its own line applies to the line below its group
				line = fset.Position(group.End()).Line + 1
			}
			found = append(found, &exception{comment: comment, line: line, reason: strings.TrimSpace(rest)})
		}
	}
	return found
}

// linesWithCode returns the lines on which some part of the syntax begins or ends.
func linesWithCode(fset *token.FileSet, file *ast.File) map[int]bool {
	lines := map[int]bool{}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n.(type) {
		case nil, *ast.File:
			return true
		case *ast.Comment, *ast.CommentGroup:
			return false
		}
		lines[fset.Position(n.Pos()).Line] = true
		lines[fset.Position(n.End()-1).Line] = true
		return true
	})
	return lines
}
