/* regent --openapi: the description of the HTTP API, from the table of operations. */
#include <string.h>

#include "cmd/regent/commands.h"
#include "lib/base/text.h"
#include "manager/http/routes.h"
#include "manager/ops/procedure/procedure.h"

static const char HEAD[] =
    "# Made by `regent --openapi`.\n"
    "openapi: 3.0.3\n"
    "info:\n"
    "  title: Regent\n"
    "  version: \"" REGENT_VERSION "\"\n"
    "  description: The commands of `regent`, on every manager. docs/reference/api.md has the rules.\n"
    "    A newer leader may add keys to an answer, and an older one may lack some.\n"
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
    "    failure:\n"
    "      description: 409 is a refusal by a safety rule, 503 means no leader, 504 an unknown outcome.\n"
    "      content: {application/json: {schema: {$ref: \"#/components/schemas/failure\"}}}\n"
    "  schemas:\n";

#define SCHEMA "{$ref: \"#/components/schemas/%s\"}"
#define FAILURE "        default: {$ref: \"#/components/responses/failure\"}\n"

/* A string of JSON is one of YAML too. */
static void print_quoted(FILE *out, const char *s)
{
    json_t *json = json_string(s);
    MUST(json != NULL && json_dumpf(json, out, JSON_ENCODE_ANY) == 0);
    json_decref(json);
}

static void print_schema(FILE *out, const struct command *route, enum param id)
{
    const struct parameter *p = &params[id];
    static const char *const types[] = {
        [TYPE_NAME] = "string, minLength: 1, maxLength: 63",
        [TYPE_NUMBER] = "integer, format: int64, minimum: 0", [TYPE_TIME] = "string, pattern: \"^[0-9]+[smhd]$\"",
        [TYPE_FLAG] = "boolean", [TYPE_POLICY] = "string, enum: [hold, merge, discard]"};
    if (p->type == TYPE_LIMIT) fputs("{oneOf: [{type: integer, minimum: 1}, {type: string, enum: [default]}]", out);
    else fprintf(out, "{type: %s", types[p->type] != NULL ? types[p->type] : "string, minLength: 1");
    fputs(", description: ", out);
    print_quoted(out, command_param_text(route, id));
    fputs("}\n", out);
}

static void print_query(FILE *out, const struct command *route)
{
    if (route->needs[0] != P_none || route->takes[0] != P_none) fputs("      parameters:\n", out);
    for (enum param p = 0; p < PARAMS_N; p++) {
        if (!route_has(route, p)) continue;
        fprintf(out, "        - name: %s\n          in: query\n          required: %s\n          schema: ",
                params[p].key, command_needs(route, p) ? "true" : "false");
        print_schema(out, route, p);
    }
}

static void print_body(FILE *out, const struct command *route)
{
    const char *before = "              required: [";
    if (!command_has(route, P_ANSWERS))
        fputs("      parameters: [{$ref: \"#/components/parameters/key\"}]\n", out);
    fputs("      requestBody:\n        required: true\n"
          "        content:\n          application/json:\n            schema:\n              type: object\n"
          "              additionalProperties: false\n", out);
    for (enum param p = 0; p < PARAMS_N; p++) {
        if (!command_needs(route, p)) continue;
        fprintf(out, "%s%s", before, params[p].key);
        before = ", ";
    }
    fprintf(out, "%s              properties:\n", route->needs[0] != P_none ? "]\n" : "");
    for (enum param p = 0; p < PARAMS_N; p++) {
        if (!route_has(route, p)) continue;
        fprintf(out, "                %s: ", params[p].key);
        print_schema(out, route, p);
    }
}

/* 'other' may be NULL. */
static void print_response(FILE *out, int status, const char *schema, const char *other)
{
    fprintf(out, "        \"%d\":\n          description: %s\n          content:\n            application/json: ",
            status, status == 202 ? "The change has begun, and continues." : "Done.");
    if (other == NULL) fprintf(out, "{schema: " SCHEMA "}\n", schema);
    else fprintf(out, "{schema: {anyOf: [" SCHEMA ", " SCHEMA "]}}\n", schema, other);
}

static void print_request(FILE *out, const struct command *route)
{
    char path[64], id[64];
    struct text t = TEXT_ON(path);
    route_add_path(route, &t);
    (void)TEXT_COPY(id, route->words);
    for (char *blank; (blank = strchr(id, ' ')) != NULL;) *blank = '_';
    fprintf(out, "  %s:\n    %s:\n      operationId: %s\n      x-role: %s\n      summary: ", path,
            route_is_post(route) ? "post" : "get", id, config_role_name(route->role));
    print_quoted(out, route->summary);
    fputc('\n', out);
    if (route_is_post(route)) print_body(out, route);
    else print_query(out, route);
    fputs("      responses:\n", out);
}

static void print_route(FILE *out, const struct command *route)
{
    const char *schema = route->schema != NULL ? route->schema : "receipt";
    bool is_accepted = route->op != CLIENT_none ? procedure_is_accepted(route->end) : route->end != END_AT_ONCE;
    print_request(out, route);
    if (route->op != CLIENT_none || !is_accepted)
        print_response(out, 200, schema, command_has(route, P_DRY_RUN) ? "dry_run" : NULL);
    if (command_has(route, P_STREAM)) fputs("            text/event-stream: {schema: {type: string}}\n", out);
    if (is_accepted || command_has(route, P_WAIT)) print_response(out, 202, is_accepted ? schema : "receipt", NULL);
    fputs(FAILURE, out);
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
    fputs(FAILURE, out);
}

void print_openapi(FILE *out)
{
    fputs(HEAD, out);
    print_schemas(out);
    fputs("paths:\n", out);
    for (unsigned i = 0; i < commands_n; i++)
        if (commands[i].role != config_role_none) print_route(out, &commands[i]);
    fputs("  /throttle:\n", out);
    print_throttle(out, "get");
    print_throttle(out, "head");
}
