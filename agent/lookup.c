/* Names that are remembered: lookup.h. */
#include "agent/lookup.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "fsm/state.h"
#include "lib/base/text.h"
#include "lib/clock.h"
#include "lib/net/address.h"
#include "lib/subprocess.h"

enum { NAMES_MAX = 64, NUMBERS_MAX = 4, NUMBER_SIZE = 80, KEPT_MS = 60000, PAUSE_MS = 2000, LOOKUP_S = 30 };

struct numbers {
    unsigned n;
    char all[NUMBERS_MAX][NUMBER_SIZE]; /* HOST:PORT */
};

static struct name {
    char address[FSM_ADDRESS_SIZE];
    struct mono tried_at;
    struct numbers numbers;
    bool is_asked; /* A look-up has not been read yet, */
    int answer;    /* from this pipe. */
} names[NAMES_MAX];
static unsigned names_n;
static struct mono looked_at;

static bool resolve(const char *address, int flags, struct numbers *found)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = flags};
    struct addrinfo *list;
    char host[FSM_ADDRESS_SIZE], number[NUMBER_SIZE - 10];
    uint16_t port;
    memset(found, 0, sizeof(*found));
    if (address_split(address, host, sizeof host, &port) != 0 || getaddrinfo(host, NULL, &hints, &list) != 0)
        return false;
    for (const struct addrinfo *a = list; a != NULL && found->n < NUMBERS_MAX; a = a->ai_next) {
        if (getnameinfo(a->ai_addr, a->ai_addrlen, number, sizeof number, NULL, 0, NI_NUMERICHOST) != 0) continue;
        snprintf(found->all[found->n++], NUMBER_SIZE, a->ai_family == AF_INET6 ? "[%s]:%u" : "%s:%u", number, port);
    }
    freeaddrinfo(list);
    return found->n > 0;
}

/* It may outlive the agent, so it keeps neither its lock nor its ports. */
[[noreturn]] static void write_answer(const char *address, int to)
{
    struct numbers found;
    (void)signal(SIGTERM, SIG_DFL);
    (void)alarm(LOOKUP_S);
    (void)dup2(to, STDOUT_FILENO);
    closefrom(STDOUT_FILENO + 1);
    _exit(!resolve(address, 0, &found) || write(STDOUT_FILENO, &found, sizeof found) < 0);
}

/* In a process of its own, since getaddrinfo() has no deadline. That is a grandchild, so no caller has to reap it. */
static void ask(struct name *name)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC | O_NONBLOCK) != 0) return;
    pid_t pid = subprocess_fork(SUBPROCESS_PLAIN);
    if (pid == 0 && subprocess_fork(SUBPROCESS_PLAIN) == 0) write_answer(name->address, ends[1]);
    if (pid == 0) _exit(0);
    close(ends[1]);
    (void)subprocess_reap(pid, SUBPROCESS_FOREVER, NULL);
    name->is_asked = true;
    name->answer = ends[0];
}

/* The old numbers stay when the look-up has failed. */
static void take_answer(struct name *name, int64_t patience_ms)
{
    struct numbers found;
    if (!name->is_asked || poll(&(struct pollfd){.fd = name->answer, .events = POLLIN}, 1, (int)patience_ms) <= 0)
        return;
    if (read(name->answer, &found, sizeof found) == (ssize_t)sizeof found) name->numbers = found;
    close(name->answer);
    name->is_asked = false;
}

/* One that takes longer than 'patience_ms' continues, and a later call gets its answer. */
static void look_up(struct name *name, int64_t patience_ms)
{
    if (resolve(name->address, AI_NUMERICHOST, &(struct numbers){0})) return;
    if (!name->is_asked) ask(name);
    take_answer(name, patience_ms);
    name->tried_at = looked_at = clock_mono();
}

static struct name *find_name(const char *address)
{
    struct name *name = names;
    while (name < names + NAMES_MAX && !text_equal(name->address, address)) name++;
    if (name == names + NAMES_MAX) {
        name = &names[names_n++ % NAMES_MAX];
        if (name->is_asked) close(name->answer);
        memset(name, 0, sizeof(*name));
        (void)TEXT_COPY(name->address, address);
        (void)resolve(address, AI_NUMERICHOST, &name->numbers);
    }
    take_answer(name, 0);
    return name;
}

void lookup_managers(const struct agent_config *config)
{
    for (struct name *name = names; name < names + NAMES_MAX; name++) { /* These answers are for the parent. */
        if (name->is_asked) close(name->answer);
        name->is_asked = false;
    }
    for (unsigned i = 0; i < config->group_n; i++) look_up(find_name(config->group[i].address), 0);
}

void lookup_refresh(const char *address)
{
    enum { KNOWN_MS = 200 }; /* The name server may be lost with the leader, whose successor must be found soon. */
    struct name *name = find_name(address);
    look_up(name, name->numbers.n > 0 ? KNOWN_MS : LOOKUP_S * 1000);
}

int lookup_dial(struct line *line, struct tls *tls, const char *address, enum frame_protocol protocol, struct err *e)
{
    struct name *name = find_name(address);
    struct numbers *numbers = &name->numbers;
    struct mono now = clock_mono();
    bool is_due = mono_since_ms(now, name->tried_at) > KEPT_MS && mono_since_ms(now, looked_at) > PAUSE_MS;
    if (numbers->n == 0 || is_due) look_up(name, line->patience_ms);
    struct mono deadline = mono_add_ms(clock_mono(), line->patience_ms);
    int rv = err_set(e, -EHOSTUNREACH, "%s: the name is not found", address);
    for (unsigned i = 0; rv != 0 && i < numbers->n && mono_before(clock_mono(), deadline); i++) {
        rv = line_dial(line, tls, numbers->all[0], protocol, e);
        if (rv == 0) break;
        /* The next attempt begins with another one. */
        char failed[NUMBER_SIZE];
        memcpy(failed, numbers->all[0], NUMBER_SIZE);
        memmove(numbers->all[0], numbers->all[1], (size_t)(numbers->n - 1) * NUMBER_SIZE);
        memcpy(numbers->all[numbers->n - 1], failed, NUMBER_SIZE);
    }
    return rv;
}
