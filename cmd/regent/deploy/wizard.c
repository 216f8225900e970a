/* The questions of `regent configure`: wizard.h. The answers become a file, which is read like one of the user. */
#include "cmd/regent/deploy/wizard.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/text.h"

enum { LINE_SIZE = 4096 };

/* The answer without the spaces around it, or 'usual' for none; NULL at the end of the input. Static. */
static char *read_answer(const char *question, const char *usual)
{
    static char line[LINE_SIZE];
    fprintf(stderr, usual[0] != '\0' ? "%s [%s]: " : "%s%s: ", question, usual);
    if (fgets(line, sizeof line, stdin) == NULL) return NULL;
    char *answer = line + strspn(line, " \t");
    for (size_t len = strlen(answer); len > 0 && strchr(" \t\r\n", answer[len - 1]) != NULL;) answer[--len] = '\0';
    if (answer[0] == '\0') (void)text_copy(answer = line, sizeof line, usual);
    return answer;
}

struct question {
    const char *text, *usual;
    const struct schema_type *type;
};

static bool ask_text(const struct question *q, char *to, size_t size)
{
    for (const char *answer; (answer = read_answer(q->text, q->usual)) != NULL;) {
        if (schema_parse_text(q->type, answer, to, size)) return true;
        fprintf(stderr, "  Expected %s.\n", q->type->expected);
    }
    return false;
}

#define ASK_TEXT(array, ...) ask_text(&(struct question){__VA_ARGS__}, (array), sizeof(array))

/* The number of the choice, from 0; -1 at the end of the input. */
static int ask_choice(const struct question *q)
{
    for (const char *answer; (answer = read_answer(q->text, q->usual)) != NULL;) {
        for (unsigned i = 0; i < q->type->choices_n; i++) {
            if (strcasecmp(answer, q->type->choices[i]) == 0) return (int)i;
        }
        fputs("  Expected one of the words above.\n", stderr);
    }
    return -1;
}

static bool ask_product(struct answers *a)
{
    int flavour = ask_choice(&(struct question){"Flavour: mariadb or mysql", "mariadb", &answers_type_flavour});
    a->is_mysql = flavour == 1;
    if (flavour < 0) return false;
    const char *question = a->is_mysql ? "Version: 8.0, 8.4 or 9.x"
                                       : "Version: 10.11 on Debian 12, Ubuntu 24.04 and RHEL, 11.8 on Debian 13";
    for (;;) {
        if (!ASK_TEXT(a->version, question, a->is_mysql ? "8.4" : "11.8", &answers_type_version)) return false;
        if (answers_has_known_version(a)) break;
        fputs("  Regent is not tested with that version.\n", stderr);
    }
    question = "Directory of an unpacked MySQL, on the machine that deploys";
    return !a->is_mysql || ASK_TEXT(a->server_tree, question, "", &answers_type_tree);
}

static bool ask_sizes(struct answers *a)
{
    if (!ASK_TEXT(a->database_size, "Size of the database in a year, like 50GB", "", &answers_type_size) ||
        !ASK_TEXT(a->memory, "Memory of each database host, like 16GB", "", &answers_type_memory)) {
        return false;
    }
    int workload = ask_choice(
        &(struct question){"Workload: read-mostly, mixed or write-heavy", "mixed", &answers_type_workload});
    a->workload = (enum answers_workload)(workload + 1);
    return workload >= 0;
}

static struct answers_host *find_host(struct answers *a, const char *word)
{
    for (struct answers_host *h = a->hosts; h < a->hosts + a->hosts_n; h++) {
        if (strcasecmp(h->name, word) == 0 || strcasecmp(h->address, word) == 0) return h;
    }
    return NULL;
}

/* "db1=10.0.0.1", "db1.example.org", "10.0.0.1". False after saying what is wrong. */
static bool add_host(struct answers *a, const char *word, enum answers_role role)
{
    struct answers_host *known = role == HOST_MANAGER ? find_host(a, word) : NULL;
    struct answers_host host = {.role = role, .has_manager = role == HOST_MANAGER};
    char usual_name[16];
    if (known != NULL) return known->has_manager = true;
    (void)snprintf(usual_name, sizeof usual_name, "%s%u", role == HOST_MANAGER ? "manager" : "db", a->hosts_n + 1);
    struct err e = {0};
    if (answers_take_host(&host, word, usual_name, &e) == 0) {
        if (find_host(a, host.name) != NULL || find_host(a, host.address) != NULL) {
            (void)err_set(&e, -EINVAL, "another host has the name %s or the address %s", host.name, host.address);
        } else if (a->hosts_n == (role == HOST_MANAGER ? ANSWERS_HOSTS_MAX : FSM_SERVERS_MAX)) {
            (void)err_set(&e, -EINVAL, "these are too many hosts");
        }
    }
    if (e.code == 0) a->hosts[a->hosts_n++] = host;
    else fprintf(stderr, "  Not taken: %s.\n", e.text);
    return e.code == 0;
}

static bool is_right_number(const struct answers *a, enum answers_role role)
{
    unsigned n = 0;
    for (const struct answers_host *h = a->hosts; h < a->hosts + a->hosts_n; h++) {
        n += role == HOST_MANAGER ? h->has_manager : h->role == role;
    }
    bool is_right = role == HOST_REPLICA || (role == HOST_MANAGER ? n == 3 || n == 5 || n == 7 : n == 1);
    if (!is_right) fprintf(stderr, "  Expected %s.\n", role == HOST_MANAGER ? "3, 5 or 7 hosts" : "one host");
    return is_right;
}

static bool ask_hosts(struct answers *a, enum answers_role role, const char *question, const char *usual)
{
    const struct answers before = *a;
    for (char *rest; (rest = read_answer(question, usual)) != NULL; *a = before) {
        bool fits = true;
        for (char *word; fits && (word = strtok_r(rest, " \t,", &rest)) != NULL;) fits = add_host(a, word, role);
        if (fits && is_right_number(a, role)) return true;
    }
    return false;
}

static bool ask_all_hosts(struct answers *a)
{
    char usual[3 * FSM_NAME_SIZE];
    struct text t = TEXT_ON(usual);
    fputs("A host is an IP address or a name in DNS, perhaps with a short name before it: db1=10.0.0.1\n", stderr);
    if (!ask_hosts(a, HOST_MASTER, "Master", "") ||
        !ask_hosts(a, HOST_BACKUP, "Backup master, which takes over first", "") ||
        !ask_hosts(a, HOST_REPLICA, "Replicas, with spaces between; perhaps none", "")) {
        return false;
    }
    /* The last three: a failover is quickest when no manager is lost with the master. */
    for (unsigned i = a->hosts_n - 3; a->hosts_n >= 3 && i < a->hosts_n; i++) {
        text_addf(&t, "%s%s", t.len > 0 ? " " : "", a->hosts[i].name);
    }
    return ask_hosts(a, HOST_MANAGER, "Hosts of the 3, 5 or 7 managers: those above, or others", usual);
}

int wizard_ask(struct answers *answers, struct err *e)
{
    struct answers a = {.durability = "prefer-lossless", .port = "3306", .data_dir = "/var/lib/mysql"};
    char *text = NULL;
    size_t size = 0;
    if (!ASK_TEXT(a.cluster, "Name of the cluster", "", &answers_type_cluster) || !ask_product(&a) || !ask_sizes(&a) ||
        !ask_all_hosts(&a)) {
        fputc('\n', stderr);
        return err_set(e, -EINVAL, "the input has ended before the last question; nothing was written");
    }
    FILE *out = open_memstream(&text, &size);
    MUST(out != NULL);
    answers_print(&a, out);
    MUST(fclose(out) == 0);
    int rv = answers_parse(answers, "the answers", text, e);
    free(text);
    return rv;
}
