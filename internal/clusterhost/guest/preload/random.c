// Random numbers, from the seed of the run.
#include "world.h"

#include <sys/random.h>

// fill_random takes the highest byte of each step of a 64-bit linear congruential generator (Knuth's constants).
void fill_random(void *buffer, size_t size) {
	attach();
	for (size_t i = 0; i < size; i++) {
		world->random = world->random * 6364136223846793005ULL + 1442695040888963407ULL;
		((uint8_t *)buffer)[i] = world->random >> 56;
	}
}

ssize_t getrandom(void *buffer, size_t size, unsigned flags) {
	(void)flags;
	fill_random(buffer, size);
	return size;
}

int getentropy(void *buffer, size_t size) {
	fill_random(buffer, size);
	return 0;
}

// OpenSSL would mix in the CPU's cycle counter, and addresses.
int RAND_bytes(unsigned char *buffer, int size) {
	fill_random(buffer, size);
	return 1;
}

int RAND_status(void) { return 1; }
int RAND_poll(void) { return 1; }
