/* A package as a .tar.gz: package.h. Its names are short and its files plain, so POSIX's ustar header is enough. */
#include <stdlib.h>
#include <string.h>
#define ZLIB_CONST
#include <zlib.h>

#include "deploy/configure/package.h"
#include "lib/clock.h"

enum { BLOCK = 512, GZIP_WINDOW = 15 + 16, GZIP_MEMORY = 8 };

struct header {
    char name[100], mode[8], user[8], group[8], size[12], changed[12], checksum[8];
    char type, link[100], magic[6], version[2], rest[247];
};
static_assert(sizeof(struct header) == BLOCK, "a header is one block");

static void add_file(const struct package *package, const struct package_file *file, FILE *out)
{
    static const char zeros[BLOCK];
    struct header h = {.user = "0000000", .group = "0000000", .type = '0', .magic = "ustar", .version = {'0', '0'}};
    unsigned sum = 0;
    (void)snprintf(h.name, sizeof h.name, "%s/%s", package->name, file->name);
    (void)snprintf(h.mode, sizeof h.mode, "%07o", file->is_program ? 0755 : 0644);
    (void)snprintf(h.size, sizeof h.size, "%011o", (unsigned)file->size);
    (void)snprintf(h.changed, sizeof h.changed, "%011o", (unsigned)(clock_wall().us / 1000000));
    memset(h.checksum, ' ', sizeof h.checksum);
    for (size_t i = 0; i < BLOCK; i++) sum += ((const unsigned char *)&h)[i];
    (void)snprintf(h.checksum, sizeof h.checksum, "%06o", sum & 0777777);
    (void)fwrite(&h, 1, BLOCK, out);
    (void)fwrite(file->text, 1, file->size, out);
    (void)fwrite(zeros, 1, (BLOCK - file->size % BLOCK) % BLOCK, out);
}

void *package_archive(const struct package *package, size_t *size)
{
    static const char end[2 * BLOCK];
    char *plain = NULL;
    size_t plain_size = 0;
    FILE *out = open_memstream(&plain, &plain_size);
    MUST(out != NULL);
    for (unsigned i = 0; i < package->files_n; i++) add_file(package, &package->files[i], out);
    (void)fwrite(end, 1, sizeof end, out);
    MUST(fclose(out) == 0);

    z_stream z = {.next_in = (const Bytef *)plain, .avail_in = (uInt)plain_size};
    MUST(deflateInit2(&z, Z_DEFAULT_COMPRESSION, Z_DEFLATED, GZIP_WINDOW, GZIP_MEMORY, Z_DEFAULT_STRATEGY) == Z_OK);
    z.avail_out = (uInt)deflateBound(&z, plain_size);
    void *packed = malloc(z.avail_out);
    MUST(packed != NULL);
    z.next_out = packed;
    MUST(deflate(&z, Z_FINISH) == Z_STREAM_END);
    *size = z.total_out;
    (void)deflateEnd(&z);
    free(plain);
    return packed;
}
