/* Other programs: program.h. */
#include "cmd/regent/program.h"

#include <string.h>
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
