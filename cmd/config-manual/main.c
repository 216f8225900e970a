/* A tool of the build, not installed: prints docs/reference/config.md, or the man page of one file. */
#include <stdlib.h>

#include "config/manual.h"
#include "lib/text_file.h"
#include "lib/yaml/yaml.h"

int main(int argc, char **argv)
{
    struct err e = {.text = "usage: config-manual [MAN-PAGE EXAMPLE-FILE]"};
    char *example = NULL;
    size_t size;
    bool is_printed = argc == 1;

    if (argc == 1) config_print_markdown(stdout);
    if (argc == 3 && text_file_read(argv[2], YAML_FILE_MAX, &example, &size, &e) == 0) {
        is_printed = config_print_man(argv[1], example, stdout);
        free(example);
    }
    if (!is_printed) fprintf(stderr, "%s\n", e.text);
    return is_printed && fflush(stdout) == 0 ? 0 : 1;
}
