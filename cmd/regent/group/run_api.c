/* regent api token: makes a token here. The managers get only its hash, by their file of users. */
#include "cmd/regent/run.h"
#include "lib/base/text.h"
#include "lib/tls/token.h"
#include "manager/http/users.h"

enum client_code run_api_token(const struct cli *cli)
{
    const char *name = cli->args[0], *role = cli->args[1];
    uint8_t secret[TOKEN_SECRET_SIZE];
    char token[TOKEN_TEXT_SIZE], hash[CONFIG_HASH_SIZE];
    struct text t = TEXT_ON(token);
    struct err e = {0};
    if (!config_is_name(name) || config_role_parse(role) == config_role_none) {
        return refuse(CLIENT_USAGE, "`api token` wants a name of letters, digits, \".\", \"_\" and \"-\", and then "
                      "viewer, operator or admin");
    }
    if (token_random(secret, sizeof secret, &e) != 0) return refuse(CLIENT_FAILED, "%s", e.text);
    text_add(&t, "regent_"); /* So that a search for leaked secrets knows it. */
    for (unsigned i = 0; i < sizeof secret; i++) text_addf(&t, "%02x", secret[i]);
    users_hash(token, hash);
    if (cli->json) {
        json_t *json =
            json_pack("{s:s, s:s, s:s, s:s}", "name", name, "role", role, "token", token, "token_sha256", hash);
        print_json(json);
        json_decref(json);
        return CLIENT_OK;
    }
    printf("%s\n", token);
    (void)fflush(stdout);
    fprintf(stderr, "\nThe API token is shown only now. It works when the file http.users of each manager has, below "
                    "\"users:\", the line\n\n  - {name: %s, role: %s, token_sha256: %s}\n", name, role, hash);
    return CLIENT_OK;
}
