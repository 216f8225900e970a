/* The files of a deployment package: package.h. */
#include "deploy/configure/package.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "deploy/configure/files.h"
#include "deploy/configure/script.h"
#include "lib/base/text.h"

static void print_readme(const struct answers *a, FILE *out)
{
    fprintf(out, "The deployment package of the cluster %s: %s %s, made by Regent " REGENT_VERSION ".\n\n", a->cluster,
            a->is_mysql ? "MySQL" : "MariaDB", a->version);
    for (const struct answers_host *h = a->hosts; h < a->hosts + a->hosts_n; h++) {
        fprintf(out, "    %-12s %-20s %s%s\n", h->name, h->address, answers_role_name(h->role),
                h->has_manager && h->role != HOST_MANAGER ? ", manager" : "");
    }
    fputs("\nThe hosts need Debian, Ubuntu or RHEL with sshd, and your key for root, or for a user with sudo. "
          "Then:\n\n"
          "    bash deploy.sh --package FILE [--ssh 'ssh -l USER -i KEY'] [--dry-run]\n\n"
          "FILE is Regent's .deb or .rpm. `regent deploy DIRECTORY` does the same. After an\n"
          "interruption, repeat the command. A host that has data is refused, and nothing is changed.\n\n"
          "    answers.yaml         what this was made of; `regent configure answers.yaml` makes it again\n"
          "    cluster.yaml         the declaration of the cluster\n"
          "    HOST/server.cnf      the option file of its database server\n"
          "    HOST/agent.yaml      its agent\n"
          "    HOST/regentd.yaml    its manager\n"
          "    programs/NAME        yours to add: for `regent cluster restart --run NAME`\n"
          "    hosts.txt            lines for /etc/hosts\n"
          "    firewall.txt         the ports that must be open\n"
          "    deploy.sh            the script; it needs bash, ssh and tar\n\n"
          "You may change sizes and add settings in the files of the hosts. For other hosts, ports or directories,\n"
          "change the answers, before you deploy. No file holds a secret: keys and passwords are made on the hosts.\n",
          out);
}

static void print_hosts(const struct answers *a, FILE *out)
{
    fputs("# For /etc/hosts of each host that does not find the name in DNS. Regent itself uses the addresses.\n", out);
    for (const struct answers_host *h = a->hosts; h < a->hosts + a->hosts_n; h++) {
        if (answers_is_ip(h->address)) fprintf(out, "%s %s\n", h->address, h->name);
    }
}

static bool has_server(const struct answers_host *h)
{
    return h->role != HOST_MANAGER;
}

static bool has_manager(const struct answers_host *h)
{
    return h->has_manager;
}

static bool is_any(const struct answers_host *h)
{
    return h != NULL;
}

typedef bool host_test(const struct answers_host *host);

static void print_addresses(const struct answers *a, const char *label, host_test *test, FILE *out)
{
    fprintf(out, "%-10s", label);
    for (const struct answers_host *h = a->hosts; h < a->hosts + a->hosts_n; h++) {
        if (test(h)) fprintf(out, " %s", h->address);
    }
    fputc('\n', out);
}

static void print_firewall(const struct answers *a, FILE *out)
{
    fputs("TCP ports that must be open. The deployment changes no firewall, and tests those with *.\n\n", out);
    print_addresses(a, "servers:", has_server, out);
    print_addresses(a, "managers:", has_manager, out);
    fprintf(out, "\nPORT    ON        FROM                      FOR\n"
                 "22      all       the machine that deploys  SSH: deploy, host add, upgrade\n"
                 "%-5s * servers   servers, managers         replication, probes and control\n"
                 "%-5s   servers   your applications         SQL\n"
                 "7401  * managers  managers, servers         Raft, and the reports of the agents\n"
                 "7401    managers  operators                 the command regent from another machine\n"
                 "7402  * servers   servers                   copies of the data, for a rebuild\n"
                 "7403    managers  operators                 the dashboard and the API\n"
                 "7406  %c servers   servers                   leases, if you switch them on\n",
            a->port, a->port, a->fence.lease_ms != 0 ? '*' : ' ');
}

static void print_names(const struct answers *a, const char *variable, host_test *test, FILE *out)
{
    const char *names[ANSWERS_HOSTS_MAX];
    unsigned n = 0;
    for (const struct answers_host *h = a->hosts; h < a->hosts + a->hosts_n; h++) {
        if (test(h)) names[n++] = h->name;
    }
    script_print_list(out, variable, names, n);
}

static void print_script(const struct answers *a, FILE *out)
{
    const struct sizes sizes = sizes_of(a);
    const char *addresses[ANSWERS_HOSTS_MAX];
    for (unsigned i = 0; i < a->hosts_n; i++) addresses[i] = a->hosts[i].address;
    fputs(head_sh, out);
    script_print_variable(out, "CLUSTER", a->cluster);
    script_print_variable(out, "FLAVOUR", a->is_mysql ? "mysql" : "mariadb");
    script_print_variable(out, "SERIES", a->version);
    script_print_variable(out, "SERVER_TREE", a->server_tree);
    script_print_variable(out, "DURABILITY", a->durability);
    script_print_variable(out, "PORT", a->port);
    script_print_variable(out, "DATA_DIR", a->data_dir);
    script_print_variable(out, "VIP", a->vip_address);
    script_print_variable(out, "LEASE_PORT", a->fence.lease_ms != 0 ? "7406" : "");
    script_print_variable(out, "STORE", a->backup_store);
    fprintf(out, "MEMORY_MB=%" PRIu64 "\nDISK_MB=%" PRIu64 "\n", sizes.memory_mb, sizes.disk_mb);
    print_names(a, "HOSTS", is_any, out);
    script_print_list(out, "ADDRESSES", addresses, a->hosts_n);
    print_names(a, "SERVERS", has_server, out);
    print_names(a, "MANAGERS", has_manager, out);
    script_print_variable(out, "MASTER", answers_find(a, HOST_MASTER)->name);
    script_print_variable(out, "BACKUP", answers_find(a, HOST_BACKUP)->name);
    script_print_code(out, deploy_sh);
}

static FILE *begin_file(struct package *p, const char *folder, const char *name)
{
    MUST(p->files_n < PACKAGE_FILES_MAX);
    struct package_file *file = &p->files[p->files_n++];
    struct text t = TEXT_ON(file->name);
    text_addf(&t, "%s%s%s", folder, folder[0] != '\0' ? "/" : "", name);
    MUST(!t.cut);
    file->is_program = text_equal(name, "deploy.sh");
    FILE *out = open_memstream(&file->text, &file->size);
    MUST(out != NULL);
    return out;
}

static void add_host_files(struct package *p, const struct answers *a, const struct answers_host *host)
{
    static const struct {
        const char *name;
        host_test *is_needed;
        void (*print)(const struct answers *a, const struct answers_host *host, FILE *out);
    } files[] = {{"server.cnf", has_server, files_print_server},
                 {"agent.yaml", has_server, files_print_agent},
                 {"regentd.yaml", has_manager, files_print_manager}};
    for (size_t i = 0; i < ARRAY_LEN(files); i++) {
        if (!files[i].is_needed(host)) continue;
        FILE *out = begin_file(p, host->name, files[i].name);
        files[i].print(a, host, out);
        MUST(fclose(out) == 0);
    }
}

void package_make(struct package *package, const struct answers *answers)
{
    static const struct {
        const char *name;
        void (*print)(const struct answers *a, FILE *out);
    } files[] = {{"README.txt", print_readme}, {"answers.yaml", answers_print},  {"cluster.yaml", files_print_cluster},
                 {"hosts.txt", print_hosts},   {"firewall.txt", print_firewall}, {"deploy.sh", print_script}};
    memset(package, 0, sizeof *package);
    TEXT_FORMAT(package->name, "%s-deployment", answers->cluster);
    for (size_t i = 0; i < ARRAY_LEN(files); i++) {
        FILE *out = begin_file(package, "", files[i].name);
        files[i].print(answers, out);
        MUST(fclose(out) == 0);
    }
    for (unsigned i = 0; i < answers->hosts_n; i++) add_host_files(package, answers, &answers->hosts[i]);
}

void package_free(struct package *package)
{
    for (unsigned i = 0; i < package->files_n; i++) free(package->files[i].text);
    package->files_n = 0;
}
