/* regent --openapi: the description of the HTTP API, from its routes and the texts of the commands. */
#include <stdlib.h>
#include <string.h>

#include "cmd/regent/commands.h"
#include "lib/base/text.h"
#include "manager/http/routes.h"

static const char HEAD[] =
    "# Made by `regent --openapi`.\n"
    "openapi: 3.0.3\n"
    "info:\n"
    "  title: Regent\n"
    "  version: \"" REGENT_VERSION "\"\n"
    "  description: The commands of `regent`, on every manager. api.md has the rules, regent.md the JSON.\n"
    "security:\n"
    "  - token: []\n"
    "components:\n"
    "  securitySchemes:\n"
    "    token: {type: http, scheme: bearer, description: A client certificate may take its place.}\n"
    "  parameters:\n"
    "    key:\n"
    "      name: Idempotency-Key\n"
    "      in: header\n"
    "      description: Required for a change, not for a dry run. A request that is repeated with it is done once.\n"
    "      schema: {type: string, minLength: 1, maxLength: 128}\n"
    "  responses:\n"
    "    done:\n"
    "      description: What `regent --json` prints.\n"
    "      content: {application/json: {schema: {type: object}}}\n"
    "    begun:\n"
    "      description: The change is recorded, and the managers carry it out.\n"
    "      content: {application/json: {schema: {type: object}}}\n"
    "    events:\n"
    "      description: One event a message; with follow=false a page of them.\n"
    "      content: {text/event-stream: {schema: {type: string}}, application/json: {schema: {type: object}}}\n"
    "    package:\n"
    "      description: The files of the package, and all of them as NAME.tar.gz.\n"
    "      content:\n"
    "        application/json:\n"
    "          schema:\n"
    "            type: object\n"
    "            required: [name, files, archive]\n"
    "            properties:\n"
    "              name: {type: string}\n"
    "              files:\n"
    "                type: array\n"
    "                items: {type: object, properties: {name: {type: string}, text: {type: string}}}\n"
    "              archive: {type: string, format: byte}\n"
    "    host:\n"
    "      description: Whether this manager can add a host, and its last run.\n"
    "      content:\n"
    "        application/json:\n"
    "          schema:\n"
    "            type: object\n"
    "            required: [possible, reason, run]\n"
    "            properties: {possible: {type: boolean}, reason: {type: string}, run: {type: object, nullable: true}}\n"
    "    failure:\n"
    "      description: 409 is a refusal by a safety rule, 503 means no leader, 504 an unknown outcome.\n"
    "      content:\n"
    "        application/json: {schema: {type: object, required: [error], properties: {error: {type: string}}}}\n"
    "paths:\n"
    "  /v1/whoami:\n"
    "    get:\n"
    "      operationId: whoami\n"
    "      x-role: viewer\n"
    "      summary: \"show the user, its role, and the manager that answers\"\n"
    "      responses:\n"
    "        \"200\":\n"
    "          description: Also without a leader.\n"
    "          content:\n"
    "            application/json:\n"
    "              schema:\n"
    "                type: object\n"
    "                required: [user, role, manager]\n"
    "                properties:\n"
    "                  user: {type: string}\n"
    "                  role: {type: string, enum: [viewer, operator, admin]}\n"
    "                  manager: {type: string}\n"
    "        default: {$ref: \"#/components/responses/failure\"}\n";

/* A string of JSON is one of YAML too. */
static void print_quoted(FILE *out, const char *s)
{
    json_t *json = json_string(s);
    MUST(json != NULL && json_dumpf(json, out, JSON_ENCODE_ANY) == 0);
    json_decref(json);
}

static const char *summary_of(const struct route *route)
{
    if (route == &own_routes[OWN_HOST_PROGRESS]) return "show what the last `host add` of this manager has printed";
    for (unsigned i = 0; i < commands_n; i++)
        if (text_equal(commands[i].words, route->words)) return commands[i].summary;
    MUST_NOT_REACH();
}

static const char *describe(const struct param_text *p)
{
    char name[32];
    if (p->text != NULL) return p->text;
    (void)TEXT_COPY(name, p->name);
    for (char *line; (line = strchr(name, '_')) != NULL;) *line = '-';
    for (unsigned o = 0; o < OPTIONS_N; o++)
        if (text_equal(option_texts[o].name, name)) return option_texts[o].text;
    MUST_NOT_REACH();
}

static void print_schema(FILE *out, const struct param_text *p)
{
    static const char *const types[] = {
        [TYPE_NAME] = "string, minLength: 1, maxLength: 63", [TYPE_TEXT] = "string, minLength: 1",
        [TYPE_NUMBER] = "integer, format: int64, minimum: 0", [TYPE_TIME] = "string, pattern: \"^[0-9]+[smhd]$\"",
        [TYPE_FLAG] = "boolean"};
    if (p->type == TYPE_LIMIT) fputs("{oneOf: [{type: integer, minimum: 1}, {type: string, enum: [default]}]", out);
    else fprintf(out, "{type: %s", types[p->type]);
    fputs(", description: ", out);
    print_quoted(out, describe(p));
    fputs("}\n", out);
}

static void print_query(FILE *out, const struct route *route)
{
    if ((route->needs | route->takes) != 0) fputs("      parameters:\n", out);
    for (unsigned p = 0; p < PARAMS_N; p++) {
        if (((route->needs | route->takes) >> p & 1) == 0) continue;
        fprintf(out, "        - name: %s\n          in: query\n          required: %s\n          schema: ",
                params[p].name, (route->needs >> p & 1) != 0 ? "true" : "false");
        print_schema(out, &params[p]);
    }
}

static void print_body(FILE *out, const struct route *route)
{
    const char *before = "              required: [";
    if (route != &own_routes[OWN_CONFIGURE])
        fputs("      parameters: [{$ref: \"#/components/parameters/key\"}]\n", out);
    fputs("      requestBody:\n        required: true\n"
          "        content:\n          application/json:\n            schema:\n              type: object\n"
          "              additionalProperties: false\n", out);
    for (unsigned p = 0; p < PARAMS_N; p++) {
        if ((route->needs >> p & 1) == 0) continue;
        fprintf(out, "%s%s", before, params[p].name);
        before = ", ";
    }
    fprintf(out, "%s              properties:\n", route->needs != 0 ? "]\n" : "");
    for (unsigned p = 0; p < PARAMS_N; p++) {
        if (((route->needs | route->takes) >> p & 1) == 0) continue;
        fprintf(out, "                %s: ", params[p].name);
        print_schema(out, &params[p]);
    }
}

static void print_response(FILE *out, const char *status, const char *name)
{
    fprintf(out, "        %s: {$ref: \"#/components/responses/%s\"}\n", status, name);
}

static void print_request(FILE *out, const struct route *route)
{
    char path[64], id[64];
    struct text t = TEXT_ON(path);
    route_add_path(route, &t);
    (void)TEXT_COPY(id, route->words);
    for (char *blank; (blank = strchr(id, ' ')) != NULL;) *blank = '_';
    fprintf(out, "  %s:\n    %s:\n      operationId: %s\n      x-role: %s\n      summary: ", path,
            route_is_post(route) ? "post" : "get", id, config_role_name(route->role));
    print_quoted(out, summary_of(route));
    fputc('\n', out);
    if (route_is_post(route)) print_body(out, route);
    else print_query(out, route);
    fputs("      responses:\n", out);
}

static void print_own_route(FILE *out, enum route_own own)
{
    print_request(out, &own_routes[own]);
    print_response(out, own == OWN_HOST_ADD ? "\"202\"" : "\"200\"", own == OWN_CONFIGURE ? "package" : "host");
    print_response(out, "default", "failure");
}

static void print_route(FILE *out, const struct route *route)
{
    print_request(out, route);
    print_response(out, "\"200\"", route->op == CLIENT_EVENTS ? "events" : "done");
    if (route->end == END_ACCEPTED || (route->takes >> PARAM_WAIT & 1) != 0) print_response(out, "\"202\"", "begun");
    print_response(out, "default", "failure");
}

static void print_throttle(FILE *out, const char *method)
{
    fprintf(out,
            "    %s:\n"
            "      operationId: throttle_%s\n"
            "      x-role: none\n"
            "      summary: \"tell a batch job whether to pause; also on the plain port\"\n"
            "      security: []\n"
            "      parameters:\n"
            "        - {name: cluster, in: query, required: true, schema: {type: string}}\n"
            "        - {name: lag, in: query, example: 2s, schema: {type: string}}\n"
            "      responses:\n"
            "        \"200\": {description: The job may continue.}\n"
            "        \"429\": {description: The job should pause.}\n",
            method, method);
    print_response(out, "default", "failure");
}

void print_openapi(FILE *out)
{
    fputs(HEAD, out);
    for (unsigned i = 0; i < routes_n; i++) print_route(out, &routes[i]);
    for (enum route_own own = 0; own < OWN_ROUTES_N; own++) print_own_route(out, own);
    fputs("  /throttle:\n", out);
    print_throttle(out, "get");
    print_throttle(out, "head");
}
