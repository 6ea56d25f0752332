// Two threads add 10 to a balance. Each access has the mutex, but the addition does not.
#include <pthread.h>
#include <stdio.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static int balance;

static void *deposit(void *name) {
	pthread_mutex_lock(&mutex);
	int read = balance;
	pthread_mutex_unlock(&mutex);
	pthread_mutex_lock(&mutex);
	balance = read + 10;
	printf("%s", (char *)name);
	pthread_mutex_unlock(&mutex);
	return NULL;
}

int main(void) {
	pthread_t a, b;
	pthread_create(&a, NULL, deposit, "a");
	pthread_create(&b, NULL, deposit, "b");
	pthread_join(a, NULL);
	pthread_join(b, NULL);
	printf(" %d", balance);
}
