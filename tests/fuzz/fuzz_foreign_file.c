/* Fuzz: the files of orchestrator and MHA. The names of keys are printed, so they must be harmless. */
#include "config/foreign/file.h"
#include "tests/fuzz/file.h"
#include "tests/fuzz/fuzz.h"

static bool run(const uint8_t *data, size_t size)
{
    static struct foreign f;
    struct err e = {0};
    const char *path = fuzz_file(data, size);
    bool is_global_too = size > 0 && data[0] == '#';
    int rv = foreign_read(&f, path, is_global_too ? path : NULL, &e);

    MUST(rv == 0 || (rv < 0 && e.text[0] != '\0'));
    for (const struct foreign_key *key = f.keys; key < f.keys + f.keys_n; key++) {
        MUST(key->value != NULL && (key->is_global || foreign_find(&f, key->section, key->name) >= key));
        for (const char *p = key->name; *p != '\0'; p++) MUST(*p >= ' ' && *p <= '~');
    }
    for (unsigned i = 0; rv == 0 && i < f.servers_n; i++)
        MUST(foreign_text(&f, f.servers[i], "hostname", NULL) != NULL);
    foreign_free(&f);
    return rv == 0;
}

static void seed(void)
{
    fuzz_put_text("{\"PreFailoverProcesses\": [\"a {failedHost} &\"], \"# a b\": null, \"RegionPattern\": \"(x)\",\n"
                  "\"ClusterNameToAlias\": {\"a\": \"b\"}, \"PreventCrossRegionMasterFailover\": true}");
    fuzz_put_text("[server default]\nuser='a' ; b\nport=1\n[server2]\nhostname=h\nno_master=1\n[binlog1]\nip=::1\n");
    fuzz_put_text("# both\r\n[ server10 ]\r\nhostname = \"a\"\r\n[server9]\r\nhostname=b\r\n[server10]\r\nx=\r\n");
}

FUZZ_TARGET(foreign_file, run, seed)
