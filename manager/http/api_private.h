/* Shared by api.c, dispatch.c and agent_check.c. */
#ifndef REGENT_MANAGER_HTTP_API_PRIVATE_H
#define REGENT_MANAGER_HTTP_API_PRIVATE_H

#include "lib/net/listen.h"
#include "manager/http/api.h"
#include "manager/http/call.h"
#include "manager/http/events.h"
#include "manager/http/host_add.h"
#include "manager/http/pages.h"
#include "manager/http/users.h"

enum { API_CLIENTS_MAX = 256, API_STREAMS_MAX = 128, API_CALLS_MAX = 64 };

enum api_port_id { API_PORT_MAIN, API_PORT_PLAIN, API_PORT_AGENT_CHECK, API_PORTS_N };

/* Each port has its own limit, so that a crowd on one does not keep the checks from another. */
struct api_port {
    struct api *api;
    struct conn_net net;
    struct listen *listen;
    unsigned clients_n;
};

struct api_client {
    struct api_port *port;
    struct api_client *next, **link;
    struct http *http;
    struct login login;
    const struct http_request *held; /* It waits for its turn to log in; NULL: none does. */
    struct mono held_until;
    bool is_streaming;
    struct events_stream stream;
};

struct api_call {
    struct call call;
    struct api_client *client; /* NULL: it has left. */
    char user[FSM_NAME_SIZE];
};

struct api {
    const struct config *config;
    struct api_hooks hooks;
    struct serve serve;
    struct forward forward;
    struct users users;
    struct conn_pace logins; /* Wrong tokens, by address. */
    struct pages pages;
    struct host_add host_add;
    struct api_port ports[API_PORTS_N];
    struct api_client *clients;
    struct api_call *calls[API_CALLS_MAX];
    unsigned calls_n, streams_n;
    struct mono files_at;   /* When the files are looked at next. */
    struct mono streams_at; /* Likewise, the streams. */
};

/* dispatch.c: answers a request, or begins a call or a stream for it. */
void api_dispatch(struct api_client *client, const struct http_request *request);
/* dispatch.c: continues the held requests whose turn has come. Returns the next turn, or MONO_NEVER. */
struct mono api_dispatch_held(struct api *api);
/* agent_check.c: takes a connection that is ready. */
void api_take_agent_check(struct api_port *port, struct conn *conn);

#endif
