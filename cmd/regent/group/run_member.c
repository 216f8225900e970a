/* regent member and regent token: the managers of the group, which may join and which leave.
 *
 * The secret of a token is made here; only its hash leaves this process, and it is printed once. */
#include <stdlib.h>
#include <string.h>

#include "cmd/regent/follow.h"
#include "cmd/regent/render/render.h"
#include "lib/json.h"
#include "lib/net/address.h"
#include "lib/tls/token.h"

enum { TTL_DEFAULT_S = 3600 };

static bool take_address(char to[FSM_ADDRESS_SIZE], const char *address)
{
    char host[FSM_ADDRESS_SIZE];
    uint16_t port;
    if (address_split(address, host, sizeof(host), &port) == 0 && text_copy(to, FSM_ADDRESS_SIZE, address))
        return true;
    complain("\"%.100s\" is no address: HOST:PORT", address);
    return false;
}

/* ---- tokens ---- */

/* The operator's next steps. */
static void print_next(json_t *json, const char *address)
{
    const char *name = field(json, "name"), *id = field(json, "id");
    fprintf(stderr,
            "\nId %s is reserved for %s until %s. On the host of %s:\n"
            "  1. write the line above into a file that only regentd can read (mode 0600)\n"
            "  2. with TLS: regent pki issue manager %s --id %s --host HOST --dir CA_DIR, where the CA is\n"
            "  3. a configuration with node: %s, listen: %s, and no group\n"
            "  4. regentd --config FILE --join %s --token-file FILE\n",
            id, name, field(json, "expires"), name, name, id, name, address != NULL ? address : "HOST:PORT",
            "ADDRESS-OF-A-MANAGER");
}

static bool print_token(const struct cli *cli, json_t *json, struct token *t, const char *address)
{
    char text[TOKEN_TEXT_SIZE];
    t->group = strtoull(field(json, "group"), NULL, 16);
    t->id = (uint64_t)json_integer_value(json_object_get(json, "id"));
    if (t->group == 0 || t->id == 0) return false;
    token_print(t, text);
    if (cli->json) {
        MUST(json_object_set_new(json, "token", json_string(text)) == 0);
        print_json(json);
    } else {
        printf("%s\n", text);
        (void)fflush(stdout);
        print_next(json, address);
    }
    return true;
}

/* Asks for a token of 'name'; 'address' may be NULL. */
static enum client_code create_token(const struct cli *cli, const char *name, const char *address)
{
    struct client_request r = {.op = CLIENT_TOKEN_CREATE};
    struct client_answer a;
    struct asker k;
    struct token t = {0};
    struct err e = {0};
    if (!take_name(r.server, name)) return CLIENT_USAGE;
    if (address != NULL && !take_address(r.member.address, address)) return CLIENT_USAGE;
    if (token_random(t.secret, sizeof(t.secret), &e) != 0) return refuse(CLIENT_FAILED, "%s", e.text);
    token_hash(t.secret, r.member.hash);
    r.member.ttl_s = cli->ttl_s > 0 ? cli->ttl_s : TTL_DEFAULT_S;
    if (!start_asker(cli, &k)) return CLIENT_USAGE;
    enum client_code code = asker_ask(&k, &r, false, &a);
    asker_fini(&k);
    json_t *json = code == CLIENT_OK ? answer_json(&a) : NULL;
    code = print_failure(&a);
    if (code == CLIENT_OK && (json == NULL || !print_token(cli, json, &t, address))) {
        complain("the manager's answer does not name the join token: create another");
        code = CLIENT_FAILED;
    }
    json_decref(json);
    client_answer_fini(&a);
    return code;
}

enum client_code run_token_create(const struct cli *cli)
{
    return create_token(cli, cli->args[0], cli->args[1]);
}

/* ---- changes ---- */

/* True when the leader heard of it within a second. */
static bool is_live(json_t *row)
{
    json_t *contact = json_object_get(row, "contact_ms");
    return json_is_integer(contact) && json_integer_value(contact) <= 1000;
}

enum client_code run_member_replace(const struct cli *cli)
{
    const char *old = cli->args[0];
    char address[FSM_ADDRESS_SIZE];
    struct client_request r = {.op = CLIENT_MEMBER_SET, .member = {.role = MEMBER_GONE}};
    struct client_answer a;
    if (!take_name(r.server, old) || !take_address(address, cli->args[2])) return CLIENT_USAGE;
    json_t *list = ask_once_about(cli, CLIENT_MEMBER_LIST, "", &a), *row = find_named(list, "members", old);
    bool live = is_live(row), known = row != NULL;
    enum client_code code = print_failure(&a);
    json_decref(list);
    if (code != CLIENT_OK) return code;
    if (live) {
        return refuse(CLIENT_REFUSED, "%s answers: to exchange a live manager, first `regent member add %s %s`, and "
                      "when that one is a voter `regent member remove %s`", old, cli->args[1], address, old);
    }
    /* Unknown member: an earlier attempt has removed it. */
    if (known) code = follow(cli, END_OF_ROLE, &r, stderr, NULL); /* Only the token goes to stdout. */
    else fprintf(stderr, "regent: there is no manager %s (any more)\n", old);
    return code == CLIENT_OK ? create_token(cli, cli->args[1], address) : code;
}

enum client_code run_member_set_address(const struct cli *cli)
{
    struct client_request r = {.op = CLIENT_MEMBER_SET};
    if (!take_name(r.server, cli->args[0]) || !take_address(r.member.address, cli->args[1])) return CLIENT_USAGE;
    return ask_change(cli, &r);
}
