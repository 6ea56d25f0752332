// What would make runs differ if it reached the real machine.
#define _GNU_SOURCE
#include <poll.h>
#include <signal.h>
#include <stdio.h>

// std::string and std::random_device of libstdc++, so that the test needs no compiler of C++.
struct string {
	const char *text;
	size_t length, room[2];
};
void open_device(void *device, const struct string *name)
	__asm__("_ZNSt13random_device7_M_initERKNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEE");
unsigned draw(void *device) __asm__("_ZNSt13random_device9_M_getvalEv");

int main(void) {
	static long device[1024];
	open_device(device, &(struct string){"default", 7});
	sigset_t none;
	sigemptyset(&none);
	int interrupted = 0;
	for (int i = 0; i < 3000; i++) interrupted += ppoll(NULL, 0, &(struct timespec){0, 1000}, &none) < 0;
	printf("interrupted %d, drawn %u", interrupted, draw(device));
}
