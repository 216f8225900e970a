/* Other programs: program.h. */
#include "cmd/regent/program.h"

#include <errno.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/base/text.h"

void program_find(const char *name, char path[PATH_MAX])
{
    static const char *const places[] = {"", "/../sbin"};
    ssize_t n = readlink("/proc/self/exe", path, PATH_MAX - 1);
    path[n > 0 ? n : 0] = '\0';
    char *slash = strrchr(path, '/');
    for (size_t i = 0; slash != NULL && i < ARRAY_LEN(places); i++) {
        struct text t = text_on(slash, (size_t)(PATH_MAX - (slash - path)));
        text_addf(&t, "%s/%s", places[i], name);
        if (access(path, X_OK) == 0) return;
    }
    (void)text_copy(path, PATH_MAX, name);
}

int program_run(const char *const *argv, const char *input, struct err *e)
{
    posix_spawn_file_actions_t actions;
    pid_t pid;
    int status = 0, fd = memfd_create("input", MFD_CLOEXEC);
    if (fd < 0) return err_errno(e, -errno, "cannot run %s", argv[0]);
    MUST(pwrite(fd, input, strlen(input), 0) == (ssize_t)strlen(input));
    MUST(posix_spawn_file_actions_init(&actions) == 0);
    MUST(posix_spawn_file_actions_adddup2(&actions, fd, STDIN_FILENO) == 0);
    (void)fflush(stdout);
    int rv = posix_spawnp(&pid, argv[0], &actions, NULL, (char *const *)argv, environ);
    MUST(posix_spawn_file_actions_destroy(&actions) == 0);
    (void)close(fd);
    if (rv != 0) return err_errno(e, -rv, "cannot run %s", argv[0]);
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR) continue;
    if (WIFEXITED(status)) return WEXITSTATUS(status);
    return err_set(e, -EIO, "%s was ended by signal %d", argv[0], WTERMSIG(status));
}
