/* The file of a device: device.h. */
#include "config/device.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "config/types.h"
#include "lib/base/text.h"
#include "lib/text_file.h"

enum { USUAL_LIMIT_MS = 60000 };

static const char CHOOSES[] = "Regent chooses the action", SHOWS[] = "the program would show passwords";

static const struct {
    const char *key, *why;
} refused[] = {
    {"action", CHOOSES}, {"option", CHOOSES}, {"operation", CHOOSES},
    {"verbose", SHOWS}, {"verbose_level", SHOWS}, {"debug", SHOWS}, {"debug_file", SHOWS},
    {"missing_as_off", "a host that the device does not find would count as powered off"},
};

struct reading {
    struct config_device *device;
    struct text options;
    const char *path;
    unsigned line;
    struct err *e;
};

#define REFUSE(r, ...) yaml_file_error((r)->e, (r)->path, (r)->line, __VA_ARGS__)

static char *trim(char *s)
{
    size_t len = strlen(s);

    while (len > 0 && (s[len - 1] == ' ' || s[len - 1] == '\t')) s[--len] = '\0';
    return s + strspn(s, " \t");
}

static int take_limit(struct reading *r, const char *value)
{
    uint64_t ms;

    if (!schema_parse_duration(value, &ms) || ms < CONFIG_DEVICE_MIN_MS || ms > CONFIG_DEVICE_MAX_MS) {
        return REFUSE(r, "time_limit is wrong, expected a duration with its unit, from 1s to 5m");
    }
    r->device->limit_ms = (uint32_t)ms;
    return 0;
}

static int take_option(struct reading *r, const char *key, const char *value)
{
    char plain[FSM_NAME_SIZE];

    (void)TEXT_COPY(plain, key);
    for (char *p = strchr(plain, '-'); p != NULL; p = strchr(p, '-')) *p = '_'; /* The programs take both. */
    for (size_t i = 0; i < ARRAY_LEN(refused); i++) {
        if (text_equal(plain, refused[i].key)) return REFUSE(r, "remove %s: %s", key, refused[i].why);
    }
    text_addf(&r->options, "%s=%s\n", key, value);
    return 0;
}

static int take_line(struct reading *r, char *line)
{
    char *value = strchr(line, '=');

    if (line[0] == '\0' || line[0] == '#') return 0;
    if (value != NULL) *value++ = '\0';
    const char *key = trim(line);
    if (value == NULL || key[0] == '\0' || key[strspn(key, "abcdefghijklmnopqrstuvwxyz0123456789_-")] != '\0') {
        return REFUSE(r, "this line is not understood, expected key=value with the key in small letters");
    }
    value = trim(value);
    for (const char *p = value; *p != '\0'; p++) {
        if ((unsigned char)*p < ' ') return REFUSE(r, "the value has a tab or another control character");
    }
    if (text_equal(key, "time_limit")) return take_limit(r, value);
    if (text_equal(key, "manager")) {
        if (config_type_name.check(value) && TEXT_COPY(r->device->manager, value)) return 0;
        return REFUSE(r, "manager is wrong, expected the name of the manager on that host");
    }
    if (!text_equal(key, "program")) return take_option(r, key, value);
    if (value[0] == '/' && strchr(value, ' ') == NULL && TEXT_COPY(r->device->program, value)) return 0;
    return REFUSE(r, "program is wrong, expected an absolute path without arguments");
}

/* A user that reads the file can power off the host; one that writes it can run a program as the manager. */
static int check_mode(const char *path, struct err *e)
{
    struct stat st;

    if (stat(path, &st) != 0) return err_errno(e, -errno, "cannot read %s", path);
    if (!S_ISREG(st.st_mode)) return err_set(e, -EINVAL, "%s is no file", path);
    if ((st.st_mode & (S_IWGRP | S_IROTH | S_IWOTH)) == 0) return 0;
    return err_set(e, -EPERM, "%s is open to other users: chmod 640 it", path);
}

int config_read_device(struct config_device *device, const char *dir, const char *name, struct err *e)
{
    char path[FSM_PATH_SIZE + FSM_NAME_SIZE + 1], *data = NULL;
    size_t size = 0;

    *device = (struct config_device){.limit_ms = USUAL_LIMIT_MS};
    struct reading r = {.device = device, .options = TEXT_ON(device->options), .path = path, .e = e};
    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    int rv = config_type_name.check(name) ? check_mode(path, e) : err_set(e, -EINVAL, "no name for a device: %s", path);
    if (rv == 0) rv = text_file_read(path, CONFIG_DEVICE_FILE_MAX, &data, &size, e);
    for (char *rest = rv == 0 ? data : NULL; rv == 0 && rest != NULL;) {
        r.line++;
        rv = take_line(&r, trim(strsep(&rest, "\n")));
    }
    if (rv == 0 && r.options.cut) rv = err_set(e, -EFBIG, "%s is too long", path);
    if (rv == 0 && device->program[0] == '\0') {
        rv = err_set(e, -EINVAL, "%s names no program, expected a line like program=/usr/sbin/fence_ipmilan", path);
    }
    if (data != NULL) explicit_bzero(data, size);
    free(data);
    if (rv != 0) explicit_bzero(device, sizeof *device);
    return rv;
}
