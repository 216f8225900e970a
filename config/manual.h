/* docs/reference/config.md and the man pages of the files, made from their tables of keys. */
#ifndef REGENT_CONFIG_MANUAL_H
#define REGENT_CONFIG_MANUAL_H

#include <stdio.h>

/* All files on one page. */
void config_print_markdown(FILE *out);

/* The page 'name', such as "regentd.yaml", with the text 'example'. False: there is no such page. */
bool config_print_man(const char *name, const char *example, FILE *out);

#endif
