/* The deployment package: all files for the hosts of a new cluster, and the script that deploys them.
 *
 * It is made of the answers alone, in memory, and is the same each time. It holds no secret: the script makes keys and
 * passwords on the hosts. */
#ifndef REGENT_DEPLOY_CONFIGURE_PACKAGE_H
#define REGENT_DEPLOY_CONFIGURE_PACKAGE_H

#include "deploy/configure/answers.h"

enum { PACKAGE_FILES_MAX = 8 + 3 * ANSWERS_HOSTS_MAX, PACKAGE_NAME_SIZE = 48 };

struct package_file {
    char name[PACKAGE_NAME_SIZE]; /* "cluster.yaml", "db1/server.cnf" */
    char *text;                   /* Ends with a NUL, which 'size' does not count. */
    size_t size;
    bool is_program;
};

struct package {
    char name[PACKAGE_NAME_SIZE]; /* Of its directory: "shop-deployment". */
    struct package_file files[PACKAGE_FILES_MAX];
    unsigned files_n;
};

/* The first file is README.txt. The texts are allocated, until package_free(). */
void package_make(struct package *package, const struct answers *answers);
void package_free(struct package *package);

/* The directory as a .tar.gz, to be freed. */
void *package_archive(const struct package *package, size_t *size);

#endif
