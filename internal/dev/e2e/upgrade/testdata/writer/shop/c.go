package shop

/*
#include <stdio.h>
static void overwrite(char *path) {
	FILE *f = fopen(path, "w");
	if (f) { fputs("of C code", f); fclose(f); }
}
*/
import "C"

func overwriteInC(path string)     { C.overwrite(C.CString(path)) }
func renameInC(path, other string) { C.rename(C.CString(path), C.CString(other)) }
