package shop

/*
#include <stdio.h>
static void overwrite(char *path) {
	FILE *f = fopen(path, "w");
	if (f) { fputs("of C code", f); fclose(f); }
}
*/
import "C"

func init() {
	inC["c-write"] = func(path, _ string) { C.overwrite(C.CString(path)) }
	inC["c-rename"] = func(path, other string) { C.rename(C.CString(path), C.CString(other)) }
}
