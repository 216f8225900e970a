/* Processes: subprocess.h. */
#include "lib/subprocess.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/clock.h"

enum { POLL_MS = 2, REAP_US = 500, EXEC_MS = 1000, CANCEL_MS = 500, FDS_N = SUBPROCESS_EXTRA_FD + 1 };
enum { CANCELLED_MAX = 256 };

/* --- starting --- */

/* Which of our descriptors becomes the program's 'fd'. 0: it stays as it is. */
static int source_of(const struct subprocess_options *o, int fd)
{
    const int sources[FDS_N] = {o->in != 0 ? o->in : SUBPROCESS_DISCARD, o->out, o->errors, o->extra};
    return sources[fd];
}

/* In the child of a fork. False with errno. */
static bool place_fds(const struct subprocess_options *o)
{
    for (int fd = 0; fd < FDS_N; fd++) {
        int source = source_of(o, fd);
        if (source == 0) continue;
        if (source < 0) source = open("/dev/null", O_RDWR | O_CLOEXEC);
        if (source < 0 || dup2(source, fd) != fd) return false;
    }
    return true;
}

static void end_with(pid_t parent)
{
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent) _exit(SUBPROCESS_EXIT_NOT_RUN);
}

[[noreturn]] static void become(const struct subprocess_options *o, pid_t parent)
{
    bool is_ready = (o->variable == NULL || putenv(o->variable) == 0) && place_fds(o);
    sigset_t none;
    MUST(o->path == NULL && o->environment == NULL && !o->closes_other_fds && !o->has_own_group); /* Only spawn(). */
    if (is_ready && o->owner != NULL && o->owner->uid != geteuid()) {
        is_ready = setgroups(0, NULL) == 0 && setgid(o->owner->gid) == 0 && setuid(o->owner->uid) == 0;
    }
    if (o->ends_with_parent) end_with(parent); /* After setuid(), which clears it. */
    (void)signal(SIGPIPE, SIG_DFL);
    (void)sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
    if (is_ready) execvp(o->argv[0], (char *const *)o->argv);
    dprintf(STDERR_FILENO, "ERROR: %s\n", errno == ENOENT ? "it is not installed" : strerror(errno));
    _exit(SUBPROCESS_EXIT_NOT_RUN);
}

/* Returns the pid, or negative errno. */
static pid_t spawn(const struct subprocess_options *o)
{
    const short of_group = POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK;
    char *const *environment = o->environment != NULL ? (char *const *)o->environment : environ;
    const char *path = o->path != NULL ? o->path : o->argv[0];
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    sigset_t all, none;
    pid_t pid = 0;
    int rv = 0, fds_n = o->extra != 0 ? FDS_N : FDS_N - 1;
    MUST(posix_spawn_file_actions_init(&files) == 0 && posix_spawnattr_init(&attributes) == 0);
    for (int fd = 0; fd < fds_n && rv == 0; fd++) {
        int source = source_of(o, fd);
        if (source > 0) rv = posix_spawn_file_actions_adddup2(&files, source, fd);
        if (source < 0) rv = posix_spawn_file_actions_addopen(&files, fd, "/dev/null", O_RDWR, 0);
    }
    if (rv == 0 && o->closes_other_fds) rv = posix_spawn_file_actions_addclosefrom_np(&files, fds_n);
    (void)sigfillset(&all);
    (void)sigemptyset(&none);
    (void)posix_spawnattr_setsigdefault(&attributes, &all);
    (void)posix_spawnattr_setsigmask(&attributes, &none);
    if (o->has_own_group) (void)posix_spawnattr_setflags(&attributes, of_group);
    if (rv == 0) rv = posix_spawnp(&pid, path, &files, &attributes, (char *const *)o->argv, environment);
    (void)posix_spawnattr_destroy(&attributes);
    (void)posix_spawn_file_actions_destroy(&files);
    return rv == 0 ? pid : -rv;
}

/* In the child of a process with threads, so only system calls are made. 'failures' gets errno. */
[[noreturn]] static void announce_and_become(const struct subprocess_options *o, int failures)
{
    const int fds_n = o->extra != 0 ? FDS_N : FDS_N - 1;
    pid_t own = getpid();
    sigset_t none;
    bool is_ready = send(o->pid_socket, &own, sizeof own, MSG_NOSIGNAL) == sizeof own && place_fds(o);
    if (is_ready && failures != fds_n) is_ready = dup3(failures, fds_n, O_CLOEXEC) == fds_n;
    if (is_ready) {
        char *const *environment = o->environment != NULL ? (char *const *)o->environment : environ;
        const char *path = o->path != NULL ? o->path : o->argv[0];
        failures = fds_n;
        closefrom(fds_n + 1);
        for (int number = 1; number < NSIG; number++) (void)signal(number, SIG_DFL);
        (void)sigemptyset(&none);
        (void)sigprocmask(SIG_SETMASK, &none, NULL);
        /* execvpe() would give a file that is no program to the shell, which spawn() does not. */
        if (strchr(path, '/') != NULL) execve(path, (char *const *)o->argv, environment);
        else execvpe(path, (char *const *)o->argv, environment);
    }
    int cause = errno;
    (void)!write(failures, &cause, sizeof cause);
    _exit(SUBPROCESS_EXIT_NOT_RUN);
}

/* As spawn(), which cannot let the child send anything. */
static pid_t spawn_announced(const struct subprocess_options *o)
{
    int failures[2], cause = 0;
    MUST(o->has_own_group && o->closes_other_fds);
    if (pipe2(failures, O_CLOEXEC) != 0) return -errno;
    pid_t pid = subprocess_fork(SUBPROCESS_DETACHED);
    if (pid == 0) announce_and_become(o, failures[1]);
    if (pid < 0) cause = errno;
    (void)close(failures[1]);
    /* Nothing comes when the program runs. A child that takes longer counts as started, and has its limit. */
    if (TEMP_FAILURE_RETRY(poll(&(struct pollfd){.fd = failures[0], .events = POLLIN}, 1, EXEC_MS)) == 1)
        (void)!read(failures[0], &cause, sizeof cause);
    (void)close(failures[0]);
    if (pid > 0 && cause != 0) subprocess_cancel(pid);
    return cause == 0 ? pid : -cause;
}

/* Returns the pid, or negative errno. */
static pid_t create(const struct subprocess_options *o)
{
    if (o->pid_socket != 0) return spawn_announced(o);
    if (!o->ends_with_parent && o->owner == NULL && o->variable == NULL) return spawn(o);
    pid_t parent = getpid(), pid = fork();
    if (pid == 0) become(o, parent);
    return pid > 0 ? pid : -errno;
}

/* Turns the input and the readers into descriptors. 'theirs' gets those for the program. False with errno. */
static bool open_streams(struct subprocess *p, struct subprocess_options *o, int theirs[3])
{
    for (unsigned i = 0; i < 2 && p->readers[i] != NULL; i++) {
        int ends[2];
        if (pipe2(ends, O_CLOEXEC) != 0) return false;
        p->pipes[i] = (struct pollfd){.fd = ends[0], .events = POLLIN};
        o->errors = theirs[i] = ends[1];
        o->out = theirs[0];
    }
    if (o->input == NULL) return true;
    size_t size = o->input_size != 0 ? o->input_size : strlen(o->input);
    errno = ENOSPC; /* For a short write. */
    o->in = theirs[2] = memfd_create("input", MFD_CLOEXEC);
    return o->in >= 0 && pwrite(o->in, o->input, size, 0) == (ssize_t)size;
}

static void close_fd(int *fd)
{
    if (*fd >= 0) (void)close(*fd);
    *fd = -1;
}

static void release(struct subprocess *p)
{
    for (unsigned i = 0; i < 2; i++) close_fd(&p->pipes[i].fd);
    p->pid = 0;
}

/* True too for a file that may only be executed. */
static bool begins_well(const char *path, bool by_shell)
{
    char start[256] = "";
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) return true;
    ssize_t n = read(fd, start, sizeof start - 1);
    close(fd);
    if (n >= 4 && memcmp(start, "\177ELF", 4) == 0) return true;
    if (n < 2 || memcmp(start, "#!", 2) != 0) return by_shell;
    if (start[strcspn(start, "\r\n")] == '\r') return false;
    char *interpreter = start + 2 + strspn(start + 2, " \t");
    interpreter[strcspn(interpreter, " \t\n")] = '\0';
    return access(interpreter, X_OK) == 0;
}

int subprocess_check(const char *path, bool by_shell, struct err *e)
{
    struct stat st;
    if (access(path, X_OK) != 0) return err_errno(e, -errno, "cannot execute %s", path);
    if (stat(path, &st) != 0 || !S_ISREG(st.st_mode))
        return err_set(e, -EINVAL, "cannot execute %s: it is no program", path);
    if (begins_well(path, by_shell)) return 0;
    return err_set(e, -ENOEXEC, "cannot execute %s: " SUBPROCESS_NO_SCRIPT, path);
}

int subprocess_start(struct subprocess *p, const struct subprocess_options *options, struct err *e)
{
    struct subprocess_options o = *options;
    int theirs[3] = {-1, -1, -1};
    *p = (struct subprocess){.has_own_group = o.has_own_group, .pipes = {{.fd = -1}, {.fd = -1}},
                             .readers = {o.on_output, o.on_errors}, .arg = o.arg, .exit_code = SUBPROCESS_NO_EXIT};
    pid_t pid = p->pid = open_streams(p, &o, theirs) ? create(&o) : -errno;
    for (unsigned i = 0; i < 3; i++) close_fd(&theirs[i]);
    if (o.limit_ms > 0) p->deadline = mono_add_ms(clock_mono(), o.limit_ms);
    if (pid > 0) return 0;
    release(p);
    return err_errno(e, pid, "cannot run %s", o.argv[0]);
}

/* --- ending --- */

/* Only what the pipe holds now: a program that writes without end must not hold up the caller. */
static void read_pipe(struct subprocess *p, unsigned i)
{
    char chunk[SUBPROCESS_CHUNK_SIZE + 1];
    int left = 0;
    if (poll(&p->pipes[i], 1, 0) <= 0) return;
    if (ioctl(p->pipes[i].fd, FIONREAD, &left) != 0 || left == 0) close_fd(&p->pipes[i].fd);
    for (ssize_t n; left > 0 && (n = read(p->pipes[i].fd, chunk, SUBPROCESS_CHUNK_SIZE)) > 0; left -= (int)n) {
        chunk[n] = '\0';
        p->readers[i](p->arg, chunk, (size_t)n);
    }
}

void subprocess_kill(const struct subprocess *p)
{
    if (p->pid == 0) return;
    (void)kill(p->pid, SIGKILL); /* First, since it may not have its group yet. */
    if (p->has_own_group) (void)kill(-p->pid, SIGKILL);
}

bool subprocess_poll(struct subprocess *p)
{
    siginfo_t end = {0};
    if (p->pid == 0) return true;
    /* It stays a zombie until its group is killed, so that no other process can get that number. The call fails when
     * our own parent has left SIGCHLD ignored. */
    bool has_ended = waitid(P_PID, (id_t)p->pid, &end, WEXITED | WNOHANG | WNOWAIT) != 0 || end.si_pid != 0;
    for (unsigned i = 0; i < 2; i++) read_pipe(p, i);
    if (!has_ended) {
        p->is_late = mono_is_set(p->deadline) && !mono_before(clock_mono(), p->deadline);
        if (p->is_late) subprocess_kill(p);
        return false;
    }
    if (end.si_pid != 0) subprocess_kill(p);
    if (end.si_code == CLD_EXITED) p->exit_code = end.si_status;
    else p->signal = end.si_status;
    (void)waitpid(p->pid, NULL, WNOHANG);
    release(p);
    return true;
}

int subprocess_wait(struct subprocess *p)
{
    while (!subprocess_poll(p)) {
        if (mono_is_set(p->deadline) || p->readers[0] != NULL) (void)poll(p->pipes, 2, POLL_MS);
        else (void)waitid(P_PID, (id_t)p->pid, &(siginfo_t){0}, WEXITED | WNOWAIT);
    }
    return p->exit_code;
}

int subprocess_run(const struct subprocess_options *options, struct err *e)
{
    const char *name = options->argv[0];
    struct subprocess p;
    (void)fflush(stdout); /* What we have printed comes before its output. */
    int rv = subprocess_start(&p, options, e);
    if (rv != 0) return rv;
    if (subprocess_wait(&p) >= 0) return p.exit_code;
    if (!p.is_late) return err_set(e, -EIO, "%s was ended by signal %d", name, p.signal);
    return err_set(e, -ETIMEDOUT, "%s has not ended within %g s", name, (double)options->limit_ms / 1000);
}

/* --- copies of this process --- */

pid_t subprocess_fork(enum subprocess_kind kind)
{
    sigset_t all, before;
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    pid_t parent = getpid(), pid = fork();
    if (kind == SUBPROCESS_WORKER && pid >= 0) (void)setpgid(pid, pid); /* In both, since either may run first. */
    if (kind == SUBPROCESS_WORKER && pid == 0) end_with(parent);
    if (kind == SUBPROCESS_DETACHED && pid == 0) (void)setsid();
    else (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    return pid;
}

void subprocess_exec(const struct subprocess_options *options)
{
    become(options, getppid());
}

bool subprocess_reap(pid_t pid, int64_t wait_ms, int *status)
{
    struct mono deadline = mono_add_ms(clock_mono(), wait_ms);
    for (; pid > 0; (void)usleep(REAP_US)) {
        pid_t ended = waitpid(pid, status, wait_ms == SUBPROCESS_FOREVER ? 0 : WNOHANG);
        if (ended == pid) return true;
        if (ended < 0 ? errno != EINTR : !mono_before(clock_mono(), deadline)) break;
    }
    return false;
}

/* Killed, and not yet ended. */
static pid_t cancelled[CANCELLED_MAX];
static unsigned cancelled_n;

void subprocess_cancel(pid_t pid)
{
    if (pid <= 0) return;
    if (kill(-pid, SIGKILL) != 0) (void)kill(pid, SIGKILL);
    if (!subprocess_reap(pid, CANCEL_MS, NULL) && cancelled_n < CANCELLED_MAX) cancelled[cancelled_n++] = pid;
}

void subprocess_reap_cancelled(void)
{
    for (unsigned i = cancelled_n; i-- > 0;) {
        if (waitpid(cancelled[i], NULL, WNOHANG) != 0) cancelled[i] = cancelled[--cancelled_n];
    }
}
