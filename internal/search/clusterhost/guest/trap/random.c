// Random numbers, from the seed of the run. world is the memory that the guest shares with the host.
#include "trap.h"

// fill_random takes the highest byte of each step of a linear congruential generator.
void fill_random(void *buffer, size_t size) {
	for (size_t i = 0; i < size; i++) {
		world->random = world->random * LCG_FACTOR + LCG_INCREMENT;
		((uint8_t *)buffer)[i] = world->random >> 56;
	}
}

// OpenSSL would mix in the cycle counter and addresses, which not every machine can make deterministic. Its generator
// is also slow to start.
EXPORTED int RAND_bytes(unsigned char *buffer, int size) {
	fill_random(buffer, size);
	return 1;
}

EXPORTED int RAND_status(void) { return 1; }
EXPORTED int RAND_poll(void) { return 1; }

// This is std::random_device of libstdc++. It would use rdseed or rdrand, which not every processor can disable.
EXPORTED unsigned draw_from_device(void) __asm__("_ZNSt13random_device9_M_getvalEv");
unsigned draw_from_device(void) {
	unsigned number;
	fill_random(&number, sizeof number);
	return number;
}
