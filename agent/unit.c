/* The unit of mysqld: unit.h. systemctl prints a command without its quotes, so a word ends at each blank. */
#include "agent/unit.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "agent/tree.h"
#include "lib/base/text.h"
#include "lib/file.h"

enum { SHOWN_SIZE = 16 << 10, VARIABLES_MAX = 64 << 10 };

/* What follows 'start' in the first line that begins with it; "" without one. */
static const char *find_line(const char *lines, const char *start)
{
    for (const char *line = lines; *line != '\0'; line += strcspn(line, "\n"), line += strspn(line, "\n")) {
        if (strncmp(line, start, strlen(start)) == 0) return line + strlen(start);
    }
    return "";
}

#define COPY_UNTIL(array, from, ends) TEXT_FORMAT(array, "%.*s", (int)strcspn(from, ends), from)

/* 'start' is "NAME=". The files override Environment=, and the last assignment counts. */
static void read_variable(const char *shown, const char *start, char to[SHOWN_SIZE])
{
    char value[SHOWN_SIZE] = "", path[FSM_PATH_SIZE], *file;
    size_t size;
    for (const char *at = find_line(shown, "Environment="); *at != '\0' && *at != '\n';) {
        const char *ends = *at == '"' ? "\"\n" : " \n";
        at += *at == '"';
        if (strncmp(at, start, strlen(start)) == 0) COPY_UNTIL(value, at + strlen(start), ends);
        at += strcspn(at, ends);
        at += *at == '"';
        at += *at == ' ';
    }
    for (const char *at = shown; *(at = find_line(at, "EnvironmentFiles=")) != '\0';) {
        COPY_UNTIL(path, at, " \n");
        if (file_read(path, VARIABLES_MAX, &file, &size, NULL) != 0) continue;
        for (const char *line = file; *(line = find_line(line, start)) != '\0';) COPY_UNTIL(value, line, "\n");
        free(file);
    }
    (void)text_copy(to, SHOWN_SIZE, value);
}

/* False: it does not fit. */
static bool take_options(struct unit *u, char *words, struct text *others)
{
    const struct {
        const char *start;
        char *to;
    } own[] = {{"--defaults-file=", u->defaults_file},
               {"--defaults-extra-file=", u->extra_file},
               {"--defaults-group-suffix=", u->group_suffix}};
    for (const char *word; (word = strsep(&words, " \t\"'")) != NULL;) {
        bool is_other = strncmp(word, "--", 2) == 0 && !text_equal(word, "--daemonize");
        for (unsigned i = 0; i < ARRAY_LEN(own); i++) {
            if (*find_line(word, own[i].start) == '\0') continue;
            if (!text_copy(own[i].to, FSM_PATH_SIZE, find_line(word, own[i].start))) return false;
            is_other = false;
        }
        if (is_other) text_addf(others, "%s ", word);
    }
    return !others->cut;
}

static bool is_server(const char *word)
{
    const char *name = strrchr(word, '/');
    return word[0] == '/' && (text_equal(name, "/mariadbd") || text_equal(name, "/mysqld"));
}

/* A shell or numactl may come before the server. False: it does not fit. */
static bool take_command(struct unit *u, const char *shown)
{
    char command[SHOWN_SIZE], value[SHOWN_SIZE], name[FSM_NAME_SIZE];
    struct text others = TEXT_ON(u->options);
    bool fits = true;
    COPY_UNTIL(command, find_line(shown, "ExecStart="), "\n");
    char *rest = strstr(command, "argv[]=");
    if (rest != NULL) rest += strlen("argv[]=");
    for (char *word; fits && (word = strsep(&rest, " ")) != NULL;) {
        if (u->program[0] == '\0') {
            if (is_server(word) && !tree_exists(PATH("%.255s/.", word))) fits = TEXT_COPY(u->program, word);
        } else if (word[0] == '$') {
            COPY_UNTIL(name, word + strspn(word, "${"), "}");
            read_variable(shown, PATH("%s=", name), value);
            fits = take_options(u, value, &others);
        } else {
            fits = take_options(u, word, &others);
        }
    }
    return fits;
}

int unit_read(struct unit *unit, const char *const *names, struct err *e)
{
    const char *asked = "--property=Id,LoadState,SourcePath,User,ExecStart,Environment,EnvironmentFiles";
    char shown[SHOWN_SIZE], state[FSM_NAME_SIZE];
    for (; *names != NULL && tool_read(TOOL("systemctl", "show", *names, asked), shown, sizeof shown, NULL) == 0;
         names++) {
        struct unit found = {.is_loaded = true};
        COPY_UNTIL(state, find_line(shown, "LoadState="), "\n");
        COPY_UNTIL(found.name, find_line(shown, "Id="), "\n"); /* The journal knows no alias. */
        COPY_UNTIL(found.user, find_line(shown, "User="), "\n");
        if (strlen(shown) == sizeof shown - 1 || !take_command(&found, shown)) {
            return err_set(e, -E2BIG, "the command of %s is too long: move its options into an option file", *names);
        }
        if (text_equal(state, "loaded") && *find_line(shown, "SourcePath=") != '/') {
            *unit = found;
            break;
        }
        if (unit->name[0] == '\0' && !text_equal(state, "not-found")) (void)TEXT_COPY(unit->name, found.name);
    }
    return 0;
}
