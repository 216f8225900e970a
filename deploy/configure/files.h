/* The writers of the files of a package. Private to deploy/configure/. */
#ifndef REGENT_DEPLOY_CONFIGURE_FILES_H
#define REGENT_DEPLOY_CONFIGURE_FILES_H

#include "deploy/configure/answers.h"
#include "deploy/configure/sizes.h"

/* Prints one line of a file, and 'why' as a comment beside it. */
void files_print_line(FILE *out, const char *why, const char *format, ...) REGENT_PRINTF(3, 4);

/* server_file.c */
void files_print_server(const struct answers *a, const struct answers_host *host, FILE *out);

/* regent_files.c */
void files_print_manager(const struct answers *a, const struct answers_host *host, FILE *out);
void files_print_agent(const struct answers *a, const struct answers_host *host, FILE *out);
void files_print_cluster(const struct answers *a, FILE *out);

#endif
