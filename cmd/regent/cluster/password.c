/* See password.h. */
#include "cmd/regent/cluster/password.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/file.h"
#include "mysql/conn/db.h"

enum { LETTERS_N = 24, FILE_SIZE = 64 << 10 };

/* Letters and digits, and one other character: rules for passwords ask for all kinds. At most 32 characters are allowed
 * in CHANGE MASTER. With two bytes for each letter, all are about equally likely. */
static void spell(unsigned char bytes[SHA512_DIGEST_LENGTH], char password[ACCOUNTS_PASSWORD_SIZE])
{
    static const char letters[] = "ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz23456789";
    for (size_t i = 0; i < LETTERS_N; i++) {
        password[i] = letters[(bytes[2 * i] * 256u + bytes[2 * i + 1]) % (sizeof letters - 1)];
    }
    (void)text_copy(password + LETTERS_N, ACCOUNTS_PASSWORD_SIZE - LETTERS_N, "-aA7");
    explicit_bzero(bytes, SHA512_DIGEST_LENGTH);
}

void password_draw(char password[ACCOUNTS_PASSWORD_SIZE])
{
    unsigned char bytes[SHA512_DIGEST_LENGTH];
    MUST(getrandom(bytes, sizeof bytes, 0) == sizeof bytes);
    spell(bytes, password);
}

void password_derive(const char *seed, const char *user, char password[ACCOUNTS_PASSWORD_SIZE])
{
    unsigned char bytes[SHA512_DIGEST_LENGTH];
    MUST(HMAC(EVP_sha512(), seed, (int)strlen(seed), (const unsigned char *)user, strlen(user), bytes, NULL) != NULL);
    spell(bytes, password);
}

/* MariaDB writes CREATE USER into its binary log as it came, where every account that monitors it can read. */
void password_hash(struct account *a)
{
    unsigned char once[SHA_DIGEST_LENGTH], twice[SHA_DIGEST_LENGTH];
    struct text t = TEXT_ON(a->hash);
    MUST(SHA1((const unsigned char *)a->password, strlen(a->password), once) != NULL);
    MUST(SHA1(once, sizeof once, twice) != NULL);
    explicit_bzero(once, sizeof once);
    text_add(&t, "*");
    for (size_t i = 0; i < sizeof twice; i++) text_addf(&t, "%02X", twice[i]);
}

/* --- the option file --- */

int password_lock(const char *path, struct err *e)
{
    char copy[PATH_MAX];
    (void)TEXT_COPY(copy, path);
    int fd = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd >= 0 && flock(fd, LOCK_EX) == 0) return fd;
    int rv = err_errno(e, -errno, "lock the directory of %s", path);
    if (fd >= 0) (void)close(fd);
    return rv;
}

/* Returns how many lines it has replaced. */
static unsigned replace_lines(char *lines, const char *group, const char *password, struct text *to)
{
    static const char byte_order_mark[] = "\xef\xbb\xbf";
    bool is_in_group = false;
    unsigned n = 0;
    if (strncmp(lines, byte_order_mark, strlen(byte_order_mark)) == 0) lines += strlen(byte_order_mark);
    for (char *line = strsep(&lines, "\n"); line != NULL; line = strsep(&lines, "\n")) {
        char word[256];
        if (sscanf(line, " [ %255[^] \t]", word) == 1) is_in_group = text_equal(word, group);
        bool has_key = is_in_group && sscanf(line, " %255[^= \t]", word) == 1;
        bool is_password = has_key && (text_equal(word, "password") || text_equal(word, "pass"));
        if (is_password) text_addf(to, "password = %s", password);
        else text_add(to, line);
        if (lines != NULL) text_add(to, "\n");
        n += is_password;
    }
    return n;
}

static int rewrite(const char *path, const char *group, const char *password, struct err *e)
{
    static char content[FILE_SIZE];
    struct text t = TEXT_ON(content);
    struct stat st;
    char *old;
    size_t size;
    int rv = file_read(path, FILE_SIZE, &old, &size, e);
    if (rv != 0) return rv;
    bool is_plain = lstat(path, &st) == 0 && S_ISREG(st.st_mode) && strlen(old) == size;
    bool is_hidden = db_password_is_from(path, group, path, NULL) != 1; /* By a file that it includes later. */
    if (!is_plain || is_hidden || replace_lines(old, group, password != NULL ? password : "", &t) == 0 || t.cut) {
        rv = err_set(e, -EINVAL, "the password of [%s] must be a line of %s itself, in UTF-8: no link, no !include",
                     group, path);
    }
    if (rv == 0 && password != NULL) rv = file_replace(path, content, t.len, e);
    explicit_bzero(content, sizeof content);
    explicit_bzero(old, size);
    free(old);
    return rv;
}

int password_write(const char *path, const char *group, const char *password, struct err *e)
{
    struct db_endpoint known = {0};
    int rv = db_endpoint_read(&known, path, group, e);
    explicit_bzero(&known, sizeof known);
    if (rv != 0) return rv == -ENOENT ? 0 : rv;
    int lock = password_lock(path, e);
    if (lock < 0) return lock;
    rv = rewrite(path, group, password, e);
    (void)close(lock);
    return rv;
}
