/* A stand-in for Kubernetes' pause image: it waits until it is told to end. */
#include <signal.h>
#include <unistd.h>

static void end(int signal_number) { _exit(0); }

int main(void) {
  signal(SIGTERM, end);
  signal(SIGINT, end);
  for (;;) pause();
}
