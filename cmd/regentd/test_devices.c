/* regentd --test-devices: test_devices.h. */
#include "cmd/regentd/test_devices.h"

#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/clock.h"
#include "manager/hooks/device.h"

/* True when it says on. */
static bool test_device(const char *dir, const char *name)
{
    struct device_run run = {0};
    struct err e = {0};
    struct mono began_at = clock_mono();
    if (config_read_device(&run.device, dir, name, &e) != 0) {
        printf("%s: failed: %s\n", name, e.text);
        return false;
    }
    device_start(&run, DEVICE_STATUS, run.device.limit_ms);
    while (!device_poll(&run)) usleep(DEVICE_POLL_MS * 1000);
    device_forget(&run);
    int code = run.process.child.exit_code;
    if (code == DEVICE_EXIT_ON) printf("%s: on (%lld ms)\n", name, (long long)mono_since_ms(clock_mono(), began_at));
    else printf("%s: %s: %s\n", name, code == DEVICE_EXIT_OFF ? "off" : "failed", run.result);
    return code == DEVICE_EXIT_ON;
}

/* Editors leave files beside the one that was edited. */
static int is_device(const struct dirent *entry)
{
    return entry->d_name[0] != '.' && strpbrk(entry->d_name, "~#") == NULL;
}

int test_devices(const struct config *config)
{
    struct dirent **entries = NULL;
    int n = scandir(config->devices_dir, &entries, is_device, alphasort), on_n = 0;
    const char *why = n < 0 ? strerror(errno) : "it is empty";
    if (n <= 0) fprintf(stderr, "regentd: no devices in %s: %s\n", config->devices_dir, why);
    signal(SIGCHLD, SIG_DFL); /* If it came ignored, the exit codes would be lost. */
    for (int i = 0; i < n; i++) {
        on_n += test_device(config->devices_dir, entries[i]->d_name);
        fflush(stdout);
        free(entries[i]);
    }
    free(entries);
    return n > 0 && on_n == n ? 0 : 1;
}
