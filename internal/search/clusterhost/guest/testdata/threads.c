// A server with a thread for each connection, and blocking calls. For each byte it takes a mutex, sleeps a second, and
// replies with the time and a random number. It tries to connect to a closed port of its own first.
#include <netinet/in.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;

static void *serve(void *argument) {
	int fd = (long)argument;
	unsigned random = 0;
	char request;
	while (read(fd, &request, 1) == 1) {
		pthread_mutex_lock(&mutex);
		sleep(1);
		pthread_mutex_unlock(&mutex);
		if (getrandom(&random, sizeof random, 0) > 0) dprintf(fd, "%ld %u\n", (long)time(NULL), random);
	}
	close(fd);
	return NULL;
}

int main(void) {
	struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(7000), .sin_addr = {htonl(INADDR_LOOPBACK)}};
	int listener = socket(AF_INET, SOCK_STREAM, 0);
	if (bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, 8)) return 1;
	address.sin_port = htons(7001);
	if (connect(socket(AF_INET, SOCK_STREAM, 0), (struct sockaddr *)&address, sizeof address) == 0) return 2;
	for (;;) {
		pthread_t thread;
		pthread_create(&thread, NULL, serve, (void *)(long)accept(listener, NULL, NULL));
	}
}
