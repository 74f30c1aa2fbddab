// Emulates links in user space, because many kernels lack netem. `emulator N` joins N hosts, 10.77.0.1 to 10.77.0.N,
// by TUN devices, and treats TCP and UDP alike. It is written in C so that it takes little CPU time from the nodes.
//
// Host 0 is the caller's network namespace. The others get new ones. It prints their paths on one line, answers each
// line of its input with its counters as JSON, and exits when its input closes.
//
//   site HOST SITE    The hosts of a site share its links. At first, host i is at site i.
//   link FROM TO DELAY_MS BYTES_PER_MS QUEUE_MS LOSS REORDER REORDER_MS    One direction between two sites.
//   count
#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

enum { HOSTS_MAX = 16, PACKETS_MAX = 1 << 18, MTU = 1500, BURST_MAX = 64, LATE_MS = 5 };

typedef struct {
  double delay_ms, bytes_per_ms, queue_ms, loss, reorder, reorder_ms;
  double idle_at_ms;
} Link;

typedef struct {
  double due_ms;
  long serial;
  int target, length;
  unsigned char *bytes;
} Packet;

static int hosts, sites[HOSTS_MAX];
static Link links[HOSTS_MAX][HOSTS_MAX];
// Each host's device, and then the standard input.
static struct pollfd inputs[HOSTS_MAX + 1];
// The packets in flight, as a binary heap.
static Packet heap[PACKETS_MAX];
static int in_flight;
static long sent_bytes[HOSTS_MAX][HOSTS_MAX], packets, late_packets;

static void require(int holds, const char *what) {
  if (holds) return;
  perror(what);
  exit(2);
}

static double now_ms(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1e3 + time.tv_nsec / 1e6;
}

static int is_before(const Packet *a, const Packet *b) {
  return a->due_ms < b->due_ms || (a->due_ms == b->due_ms && a->serial < b->serial);
}

static void push(Packet packet) {
  int i = in_flight++;
  for (; i > 0 && is_before(&packet, &heap[(i - 1) / 2]); i = (i - 1) / 2) heap[i] = heap[(i - 1) / 2];
  heap[i] = packet;
}

static Packet pop(void) {
  Packet first = heap[0], last = heap[--in_flight];
  int i = 0;
  for (int child; (child = 2 * i + 1) < in_flight; i = child) {
    if (child + 1 < in_flight && is_before(&heap[child + 1], &heap[child])) child++;
    if (!is_before(&heap[child], &last)) break;
    heap[i] = heap[child];
  }
  heap[i] = last;
  return first;
}

static void forward(int source, const unsigned char *bytes, int length) {
  // Byte 19 of an IPv4 header is the last one of its destination.
  if (length < 20 || bytes[0] >> 4 != 4 || bytes[19] < 1 || bytes[19] > hosts) return;
  int target = bytes[19] - 1;
  Link *link = &links[sites[source]][sites[target]];
  double now = now_ms();
  sent_bytes[source][target] += length;
  if (link->idle_at_ms < now) link->idle_at_ms = now;
  if (in_flight == PACKETS_MAX || link->idle_at_ms - now > link->queue_ms) return;
  if (link->bytes_per_ms > 0) link->idle_at_ms += length / link->bytes_per_ms;
  if (drand48() < link->loss) return;
  double due_ms = link->idle_at_ms + link->delay_ms + (drand48() < link->reorder ? link->reorder_ms : 0);
  unsigned char *copy = malloc(length);
  require(copy != NULL, "malloc");
  push((Packet){due_ms, packets++, target, length, memcpy(copy, bytes, length)});
}

static void receive(int host) {
  unsigned char bytes[MTU];
  for (int i = 0, length; i < BURST_MAX && (length = read(inputs[host].fd, bytes, MTU)) > 0; i++)
    forward(host, bytes, length);
}

static void deliver(void) {
  for (double now = now_ms(); in_flight > 0 && heap[0].due_ms <= now;) {
    Packet packet = pop();
    if (now - packet.due_ms > LATE_MS) late_packets++;
    if (write(inputs[packet.target].fd, packet.bytes, packet.length) < 0) perror("write");
    free(packet.bytes);
  }
}

static void print_counters(void) {
  printf("{\"packets\":%ld,\"latePackets\":%ld,\"bytes\":[", packets, late_packets);
  for (int i = 0; i < hosts; i++) {
    for (int j = 0; j < hosts; j++) printf("%c%ld", j == 0 ? '[' : ',', sent_bytes[i][j]);
    fputs(i + 1 < hosts ? "]," : "]]}\n", stdout);
  }
}

static void run_command(void) {
  char line[512];
  unsigned a, b;
  Link link = {0};
  if (fgets(line, sizeof line, stdin) == NULL) exit(0);
  int fields = sscanf(line, "link %u %u %lf %lf %lf %lf %lf %lf", &a, &b, &link.delay_ms, &link.bytes_per_ms,
                      &link.queue_ms, &link.loss, &link.reorder, &link.reorder_ms);
  if (fields == 8 && a < HOSTS_MAX && b < HOSTS_MAX) links[a][b] = link;
  else if (sscanf(line, "site %u %u", &a, &b) == 2 && a < HOSTS_MAX && b < HOSTS_MAX) sites[a] = b;
  else require(strcmp(line, "count\n") == 0, line);
  print_counters();
}

static void add_host(int host) {
  char setup[512];
  struct ifreq device = {.ifr_name = "wan", .ifr_flags = IFF_TUN | IFF_NO_PI};
  require(host == 0 || unshare(CLONE_NEWNET) == 0, "unshare");
  inputs[host] = (struct pollfd){open("/dev/net/tun", O_RDWR | O_NONBLOCK), POLLIN, 0};
  require(ioctl(inputs[host].fd, TUNSETIFF, &device) == 0, "/dev/net/tun");
  // CUBIC is the usual default of Linux.
  snprintf(setup, sizeof setup,
           "ip link set lo up && ip addr add 10.77.0.%d/32 dev wan && ip link set wan txqueuelen 20000 up && "
           "ip route add 10.77.0.0/24 dev wan congctl cubic",
           host + 1);
  require(system(setup) == 0, setup);
  printf("/proc/%d/fd/%d%c", getpid(), open("/proc/self/ns/net", O_RDONLY), host + 1 < hosts ? ' ' : '\n');
  sites[host] = host;
}

int main(int argc, char **argv) {
  require(argc == 2 && (hosts = atoi(argv[1])) > 1 && hosts <= HOSTS_MAX, "usage: emulator HOSTS, from 2 to 16");
  setvbuf(stdin, NULL, _IONBF, 0);
  setvbuf(stdout, NULL, _IOLBF, 0);
  srand48(1);
  for (int i = 0; i < hosts; i++) add_host(i);
  inputs[hosts] = (struct pollfd){STDIN_FILENO, POLLIN, 0};
  for (;;) {
    double wait_ms = in_flight > 0 ? heap[0].due_ms - now_ms() : 500;
    wait_ms = wait_ms < 0.1 ? 0.1 : wait_ms > 500 ? 500 : wait_ms;
    ppoll(inputs, hosts + 1, &(struct timespec){0, wait_ms * 1e6}, NULL);
    if (inputs[hosts].revents) run_command();
    for (int i = 0; i < hosts; i++)
      if (inputs[i].revents) receive(i);
    deliver();
  }
}
