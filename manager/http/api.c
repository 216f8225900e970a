/* Ports and clients: api.h. */
#include <errno.h>
#include <stdlib.h>

#include "lib/clock.h"
#include "lib/log.h"
#include "manager/http/api_private.h"

enum { FILES_MS = 1000 };

/* --- clients --- */

static void on_request(void *arg, struct http *http, const struct http_request *request)
{
    (void)http;
    api_dispatch(arg, request);
}

static void on_closed(void *arg, struct http *http)
{
    struct api_client *client = arg;
    struct api *api = client->port->api;
    (void)http;
    for (unsigned i = 0; i < api->calls_n; i++)
        if (api->calls[i]->client == client) api->calls[i]->client = NULL;
    api->streams_n -= client->is_streaming;
    client->port->clients_n--;
    *client->link = client->next;
    if (client->next != NULL) client->next->link = client->link;
    free(client);
}

static void take_client(struct api_port *port, struct conn *conn)
{
    struct api *api = port->api;
    struct api_client *client = calloc(1, sizeof *client);
    if (client != NULL) client->http = http_take(conn, &(struct http_hooks){client, on_request, on_closed});
    if (client == NULL || client->http == NULL) {
        conn_close(conn, "out of memory");
        free(client);
        return;
    }
    client->port = port;
    client->next = api->clients;
    client->link = &api->clients;
    if (client->next != NULL) client->next->link = &client->next;
    api->clients = client;
    port->clients_n++;
}

static void on_accept(void *arg, enum frame_protocol protocol, struct conn *conn)
{
    struct api_port *port = arg;
    (void)protocol;
    if (port->clients_n >= API_CLIENTS_MAX && !conn_net_make_room(&port->net, CONN_IDLE_READY))
        conn_refuse(conn, CONN_REFUSED_LIMIT, "%d clients are connected to this port", API_CLIENTS_MAX);
    else if (port == &port->api->ports[API_PORT_AGENT_CHECK]) api_take_agent_check(port, conn);
    else take_client(port, conn);
}

/* --- starting and stopping --- */

static int open_files(const struct config *config, struct users *users, struct tls_public **tls, struct err *e)
{
    const struct tls_public_files files = config_http_files(config);
    if (config->http.listen[0] == '\0') return 0;
    users->path = config->http.users;
    users->look.size = UINT64_MAX; /* A file that is missing differs from this, too. */
    if (users_refresh(users, e) < 0) return err_wrap(e, e->code, "http.users");
    if (files.cert[0] == '\0') return 0;
    *tls = tls_public_open(&files, e);
    return *tls != NULL ? 0 : err_wrap(e, e->code, "http");
}

int api_check(const struct config *config, struct err *e)
{
    struct users *users = calloc(1, sizeof *users);
    struct tls_public *tls = NULL;
    int rv = users != NULL ? open_files(config, users, &tls, e) : err_set(e, -ENOMEM, "out of memory");
    tls_public_close(tls);
    free(users);
    return rv;
}

struct api *api_new(const struct config *config, struct consensus *consensus, struct conn_net *net,
                    const struct api_hooks *hooks)
{
    struct api *api = calloc(1, sizeof *api);
    if (api == NULL) return NULL;
    api->config = config;
    api->hooks = *hooks;
    api->serve.consensus = consensus;
    api->serve.hooks = hooks->serve;
    api->forward.net = net;
    api->host_add.socket = config->http.host_add;
    for (struct api_port *port = api->ports; port < api->ports + API_PORTS_N; port++) {
        port->api = api;
        conn_net_init(&port->net, net->loop, NULL);
        port->net.is_public = true;
    }
    return api;
}

int api_open(struct api *api, struct err *e)
{
    static const char *const keys[API_PORTS_N] = {"listen", "plain", "agent_check"};
    const struct config_http *h = &api->config->http;
    const char *addresses[API_PORTS_N] = {h->listen, h->plain, h->agent_check};
    int rv = open_files(api->config, &api->users, &api->ports[API_PORT_MAIN].net.public_tls, e);
    for (unsigned i = 0; rv == 0 && i < API_PORTS_N; i++) {
        struct api_port *port = &api->ports[i];
        if (addresses[i][0] == '\0') continue;
        port->listen = listen_start(&port->net, addresses[i], "", e);
        rv = port->listen != NULL ? listen_open(port->listen, on_accept, port, e) : e->code;
        if (rv != 0) return err_wrap(e, rv, "http.%s", keys[i]);
    }
    return rv;
}

void api_stop(struct api *api)
{
    for (struct api_port *port = api->ports; port < api->ports + API_PORTS_N; port++) {
        if (port->listen != NULL) listen_stop(port->listen);
        conn_net_close(&port->net, "this manager is stopping");
    }
    for (unsigned i = 0; i < api->calls_n; i++) api->calls[i]->call.ask.call.is_abandoned = true;
    forward_stop(&api->forward);
}

static void free_call(struct api *api, unsigned i)
{
    call_fini(&api->calls[i]->call);
    free(api->calls[i]);
    api->calls[i] = api->calls[--api->calls_n];
}

void api_free(struct api *api)
{
    if (api == NULL) return;
    while (api->calls_n > 0) free_call(api, 0);
    tls_public_close(api->ports[API_PORT_MAIN].net.public_tls);
    host_add_fini(&api->host_add);
    pages_fini(&api->pages);
    free(api);
}

/* --- rounds --- */

/* A certificate is checked in the handshake only, so its client has to come again when CA or CRL have changed. */
static void refresh_files(struct api *api)
{
    struct tls_public *tls = api->ports[API_PORT_MAIN].net.public_tls;
    struct err e = {0};
    int users = users_refresh(&api->users, &e);
    if (users < 0) log_err("api.users", "text=\"%s; the previous users stay in force\"", e.text);
    if (users > 0) log_info("api.users", "users=%u", api->users.list.n);
    int certificates = tls != NULL ? tls_public_refresh(tls, &e) : 0;
    if (certificates < 0) log_err("api.tls", "text=\"%s; the previous certificates stay in force\"", e.text);
    for (struct api_client *c = api->clients; c != NULL && (users > 0 || certificates > 0); c = c->next) {
        char name[TLS_COMMON_NAME_SIZE];
        bool is_outdated = certificates > 0 && conn_common_name(http_conn(c->http), name);
        if (is_outdated || (c->is_streaming && users_find(&api->users, &c->login) == NULL))
            conn_close(http_conn(c->http), "its login is out of date");
    }
}

const char *api_users_error(const struct api *api)
{
    return api->users.error.text;
}

static void end_call(struct api *api, unsigned i)
{
    struct api_call *c = api->calls[i];
    const struct client_request *r = &c->call.order.request;
    if (route_is_post(c->call.route) && !r->dry_run) {
        log_info("api.change", "user=%s command=\"%s\" cluster=\"%s\" status=%d", c->user, c->call.route->words,
                 client_request_cluster(r), (int)c->call.status);
    }
    if (c->client != NULL) http_send_json(c->client->http, c->call.status, NULL, json_incref(c->call.body));
    free_call(api, i);
}

static struct mono run_calls(struct api *api)
{
    struct mono next = MONO_NEVER;
    for (unsigned i = api->calls_n; i-- > 0;) {
        next = mono_earlier(next, call_run(&api->calls[i]->call));
        if (api->calls[i]->call.body != NULL) end_call(api, i);
    }
    return next;
}

static void run_streams(struct api *api)
{
    struct answer_world world;
    struct events_pass pass;
    serve_world(&api->serve, &world);
    events_begin(&pass, world.state, report_leader_name(world.node));
    for (struct api_client *c = api->clients; c != NULL; c = c->next)
        if (c->is_streaming) events_send(&pass, &c->stream, c->http);
    events_end(&pass);
}

struct mono api_run(struct api *api)
{
    if (api->ports[API_PORT_MAIN].listen == NULL) return MONO_NEVER;
    struct mono now = clock_mono(), next = api_dispatch_held(api);
    next = mono_earlier(next, mono_earlier(run_calls(api), host_add_run(&api->host_add)));
    if (!mono_before(now, api->files_at)) {
        api->files_at = mono_add_ms(now, FILES_MS);
        refresh_files(api);
    }
    if (api->streams_n == 0) return next;
    if (!mono_before(now, api->streams_at)) {
        api->streams_at = mono_add_ms(now, EVENTS_PERIOD_MS);
        run_streams(api);
    }
    return mono_earlier(next, api->streams_at);
}
