/* Files as people save them: each kind of file that is written for Regent, in each form in which an editor may leave
 * it, says the same as the sample; what is ambiguous is refused with file, line and cause. Run from the top of the
 * checkout. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "config/config.h"
#include "lib/base/text.h"
#include "lib/file.h"
#include "lib/text_file.h"
#include "lib/tls/token.h"
#include "mysql/conn/db.h"

enum { SAVED_SIZE_MAX = 32 << 10 };

static char dir[64], path[96];

static int set_up(void **state)
{
    (void)state;
    (void)TEXT_COPY(dir, "/tmp/regent-test-text.XXXXXX");
    if (mkdtemp(dir) == NULL) return -1;
    snprintf(path, sizeof path, "%s/file", dir);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    (void)unlink(path);
    return rmdir(dir);
}

static void write_file(const char *data, size_t size)
{
    assert_int_equal(file_write_atomic(path, data, size, 0600, NULL), 0);
}

/* ---- forms ---- */

struct buffer {
    char data[SAVED_SIZE_MAX];
    size_t size;
};

static void put(struct buffer *b, const char *data, size_t size)
{
    assert_true(b->size + size <= sizeof b->data);
    memcpy(b->data + b->size, data, size);
    b->size += size;
}

/* Text with other line ends: 'end' for each newline. */
static void put_lines(struct buffer *b, const char *text, const char *end)
{
    for (; *text != '\0'; text++) {
        if (*text == '\n') put(b, end, strlen(end));
        else put(b, text, 1);
    }
}

/* ASCII as UTF-16. */
static void put_utf16(struct buffer *b, const char *text, bool is_little)
{
    for (; *text != '\0'; text++) {
        char unit[2] = {is_little ? *text : '\0', is_little ? '\0' : *text};
        assert_true((unsigned char)*text < 0x80);
        put(b, unit, 2);
    }
}

static void as_bom(struct buffer *b, const char *text)
{
    put(b, "\xef\xbb\xbf", 3);
    put(b, text, strlen(text));
}

static void as_windows(struct buffer *b, const char *text)
{
    put_lines(b, text, "\r\n");
}

static void as_old_mac(struct buffer *b, const char *text)
{
    put_lines(b, text, "\r");
}

static void as_trailing_blanks(struct buffer *b, const char *text)
{
    put_lines(b, text, " \t \n");
}

static void as_tab_lines(struct buffer *b, const char *text)
{
    put(b, "\t\n", 2);
    put_lines(b, text, "\n\t\n  \t\n");
}

static void as_utf16_le(struct buffer *b, const char *text)
{
    put(b, "\xff\xfe", 2);
    put_utf16(b, text, true);
}

static void as_utf16_be(struct buffer *b, const char *text)
{
    put(b, "\xfe\xff", 2);
    put_utf16(b, text, false);
}

static void as_utf16_unmarked(struct buffer *b, const char *text)
{
    put_utf16(b, text, true);
}

static void as_unended(struct buffer *b, const char *text)
{
    size_t size = strlen(text);
    while (size > 0 && text[size - 1] == '\n') size--;
    put(b, text, size);
}

static const struct form {
    const char *name;
    void (*save)(struct buffer *b, const char *text);
} forms[] = {
    {"byte-order mark", as_bom},
    {"line ends of Windows", as_windows},
    {"line ends of an old Mac", as_old_mac},
    {"trailing blanks", as_trailing_blanks},
    {"blank lines with tabs", as_tab_lines},
    {"UTF-16LE", as_utf16_le},
    {"UTF-16BE", as_utf16_be},
    {"UTF-16 without a mark", as_utf16_unmarked},
    {"no newline at the end", as_unended},
};

/* Writes 'text' in that form. */
static void save_as(const struct form *form, const char *text)
{
    static struct buffer b;
    b.size = 0;
    form->save(&b, text);
    write_file(b.data, b.size);
}

/* ---- what is read ---- */

static char *read_sample(const char *from)
{
    char *text;
    size_t size;
    assert_int_equal(file_read(from, SAVED_SIZE_MAX / 4, &text, &size, NULL), 0);
    return text;
}

static void manager_files(void **state)
{
    (void)state;
    static struct config sample, config;
    struct err e = {0};
    char *text = read_sample("docs/regentd.yaml.example");
    assert_int_equal(config_read(&sample, "docs/regentd.yaml.example", &e), 0);
    for (size_t i = 0; i < ARRAY_LEN(forms); i++) {
        save_as(&forms[i], text);
        if (config_read(&config, path, &e) != 0) fail_msg("%s: %s", forms[i].name, e.text);
        assert_string_equal(config.node, "m1");
        assert_memory_equal(&config, &sample, sizeof config);
    }
    free(text);
}

static void cluster_files(void **state)
{
    (void)state;
    static struct fsm_cluster_spec sample, spec;
    struct err e = {0};
    char *text = read_sample("docs/cluster.yaml.example");
    assert_int_equal(config_read_cluster(&sample, "docs/cluster.yaml.example", &e), 0);
    for (size_t i = 0; i < ARRAY_LEN(forms); i++) {
        save_as(&forms[i], text);
        if (config_read_cluster(&spec, path, &e) != 0) fail_msg("%s: %s", forms[i].name, e.text);
        assert_string_equal(spec.servers[3].name, "db4");
        assert_memory_equal(&spec, &sample, sizeof spec);
    }
    free(text);
}

static void option_files(void **state)
{
    (void)state;
    static const char TEXT[] = "# accounts of shop\n[client]\nuser=other\n\n[regent]\nuser = regent\n"
                               "password = \"a #1 = 'b'\"\nssl_verify_server_cert=off\n";
    for (size_t i = 0; i < ARRAY_LEN(forms); i++) {
        struct db_endpoint to = {0};
        struct err e = {0};
        save_as(&forms[i], TEXT);
        if (db_endpoint_read(&to, path, "regent", &e) != 0) fail_msg("%s: %s", forms[i].name, e.text);
        assert_string_equal(to.user, "regent");
        assert_string_equal(to.password, "a #1 = 'b'");
        assert_false(to.tls_verify_host);
    }
}

static void token_files(void **state)
{
    (void)state;
    struct token sample = {.group = 0x1234, .id = 7, .secret = {1, 2, 3}}, token;
    char text[TOKEN_TEXT_SIZE + 1];
    token_print(&sample, text);
    strcat(text, "\n");
    for (size_t i = 0; i < ARRAY_LEN(forms); i++) {
        struct err e = {0};
        bool is_open;
        save_as(&forms[i], text);
        if (token_read(&token, path, &is_open, &e) != 0) fail_msg("%s: %s", forms[i].name, e.text);
        assert_memory_equal(&token, &sample, sizeof token);
    }
}

/* ---- what is refused ---- */

typedef int read_fn(struct err *e);

static int read_manager_file(struct err *e)
{
    static struct config config;
    return config_read(&config, path, e);
}

static int read_cluster_file(struct err *e)
{
    static struct fsm_cluster_spec spec;
    return config_read_cluster(&spec, path, e);
}

static int read_option_file(struct err *e)
{
    struct db_endpoint to = {0};
    return db_endpoint_read(&to, path, "regent", e);
}

static void refuses(read_fn *read, const char *text, unsigned line, const char *what)
{
    struct err e = {0};
    char place[128];
    write_file(text, strlen(text));
    snprintf(place, sizeof place, "%s:%u: ", path, line);
    if (read(&e) != -EINVAL) fail_msg("not refused: %s", text);
    if (strncmp(e.text, place, strlen(place)) != 0 || strstr(e.text, what) == NULL) {
        fail_msg("expected \"%s...%s\": %s", place, what, e.text);
    }
}

#define REST "listen: 127.0.0.1:7401\ndata_dir: /x\ninsecure_loopback: true\n"

static void yaml_mistakes(void **state)
{
    (void)state;
    refuses(read_manager_file, "node:m1\n" REST, 1, "no space behind \":\"");
    refuses(read_manager_file, "# c\nnode:m1\n\n# c\n" REST, 2, "no space behind \":\"");
    refuses(read_manager_file, REST "node:m1\n", 4, "\": \"");
    refuses(read_manager_file, "node:m1", 1, "no space behind \":\"");
    refuses(read_manager_file, "node:\xc2\xa0m1\n" REST, 1, "a no-break space (U+00A0) behind \":\"");
    refuses(read_manager_file, "node: \xc2\xa0m1\n" REST, 1, "a no-break space (U+00A0)");
    refuses(read_manager_file, "node: \xe2\x80\x9cm1\xe2\x80\x9d\n" REST, 1, "a typographic quote");
    refuses(read_manager_file, "node: m\xe4\n" REST, 1, "byte 0xe4 is not UTF-8");
    refuses(read_manager_file, "node: m1\nraft:\n  election:500ms\n" REST, 3, "no space behind \":\"");
    refuses(read_manager_file, "node: m1\nraft: {election:500ms}\n" REST, 2, "no space behind \":\"");
    refuses(read_manager_file, "node m1\n" REST, 1, "no \"key: value\"");
    refuses(read_cluster_file, "cluster: shop\nflavour: mariadb\nservers:\n  - name:db1\n    role: master\n", 4,
            "no space behind \":\"");
    refuses(read_cluster_file, "cluster: shop\ndetect:\n\xc2\xa0\xc2\xa0probe: 1s\n", 3, "a no-break space (U+00A0)");
}

static void option_mistakes(void **state)
{
    (void)state;
    refuses(read_option_file, "[regent]\nuser=u\npassword=\xe2\x80\x9cs3cret\xe2\x80\x9d\n", 3, "a typographic quote");
    refuses(read_option_file, "[regent]\nuser=u\npassword=s3cret\xc2\xa0\n", 3, "a no-break space (U+00A0)");
    refuses(read_option_file, "[regent]\n\xc2\xa0user=u\n", 2, "a no-break space (U+00A0)");
    refuses(read_option_file, "#\n\xc2\xa0[regent]\nuser=u\n", 2, "a no-break space (U+00A0)");
    refuses(read_option_file, "[regent]\nuser: u\n", 2, "\"key = value\" is expected");
}

/* Nothing is refused for what stands in comments, or in quotes. */
static void meant_as_it_is(void **state)
{
    (void)state;
    struct db_endpoint to = {0};
    struct err e = {0};
    static const char YAML[] =
        "# gr\xf6\xdf""er \x01 \xc2\x95\n\t# \xe2\x80\x9cnode\xe2\x80\x9d\nnode: m1 # \xfc\n" REST;
    static const char OPTIONS[] = "[regent]\nuser=u\npassword=\"\xe2\x80\x9cit\xe2\x80\x9d \"\n";
    write_file(YAML, strlen(YAML));
    if (read_manager_file(&e) != 0) fail_msg("%s", e.text);
    write_file(OPTIONS, strlen(OPTIONS));
    assert_int_equal(db_endpoint_read(&to, path, "regent", &e), 0);
    assert_string_equal(to.password, "\xe2\x80\x9cit\xe2\x80\x9d ");
}

/* A # between quotes begins no comment, whatever is escaped before it. */
static void no_comment(void **state)
{
    (void)state;
    static struct config config;
    struct err e = {0};
    static const char TEXT[] = "node: m1\nlisten: 127.0.0.1:7401\ndata_dir: \"/a\\\" # \xc3\xa4\"\n"
                               "insecure_loopback: true\n";
    write_file(TEXT, strlen(TEXT));
    if (config_read(&config, path, &e) != 0) fail_msg("%s", e.text);
    assert_string_equal(config.data_dir, "/a\" # \xc3\xa4");
}

static void nul_bytes(void **state)
{
    (void)state;
    struct err e = {0};
    char *data, place[128];
    size_t size;
    write_file("a\nb\0c\n", 6);
    snprintf(place, sizeof place, "%s:2: a NUL character", path);
    assert_int_equal(text_file_read(path, 100, &data, &size, &e), -EINVAL);
    assert_non_null(strstr(e.text, place));
    assert_null(data);
}

/* Beyond ASCII: two, three and four bytes, and a half of a pair. */
static void utf16_characters(void **state)
{
    (void)state;
    struct err e = {0};
    char *data;
    size_t size;
    static const char TEXT[] = "\xff\xfe\xe4\x00\xac\x20\x3d\xd8\x00\xde\x3d\xd8\n\x00";
    write_file(TEXT, sizeof TEXT - 1);
    assert_int_equal(text_file_read(path, 100, &data, &size, &e), 0);
    assert_string_equal(data, "\xc3\xa4\xe2\x82\xac\xf0\x9f\x98\x80\xef\xbf\xbd\n");
    assert_int_equal(size, strlen(data));
    free(data);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(manager_files),  cmocka_unit_test(cluster_files),    cmocka_unit_test(option_files),
        cmocka_unit_test(token_files),    cmocka_unit_test(yaml_mistakes),    cmocka_unit_test(option_mistakes),
        cmocka_unit_test(meant_as_it_is), cmocka_unit_test(no_comment),       cmocka_unit_test(nul_bytes),
        cmocka_unit_test(utf16_characters),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
