/* Requests for a lease, and their answers, between bytes and structs: agent.h. */
#include <errno.h>
#include <string.h>

#include "proto/agent.h"
#include "proto/agent.pb-c.h"
#include "proto/fields.h"

int agent_lease_request_encode(const struct host_lease_request *r, void **data, size_t *size)
{
    Regent__Agent__LeaseRequest m = REGENT__AGENT__LEASE_REQUEST__INIT;

    m.cluster = fields_bytes(r->cluster);
    m.server = fields_bytes(r->server);
    m.token = r->token;
    return fields_pack(&m.base, data, size);
}

int agent_lease_request_decode(struct host_lease_request *r, const void *data, size_t size, struct err *e)
{
    struct fields f = {.e = e, .what = "request for a lease"};
    const ProtobufCMessageDescriptor *type = &regent__agent__lease_request__descriptor;
    Regent__Agent__LeaseRequest *m = (void *)fields_unpack(&f, type, data, size, AGENT_MESSAGE_MAX);

    memset(r, 0, sizeof(*r));
    if (m == NULL) return f.code;
    FIELDS_TEXT(&f, m->cluster, r->cluster);
    FIELDS_TEXT(&f, m->server, r->server);
    r->token = m->token;
    protobuf_c_message_free_unpacked(&m->base, NULL);
    if (f.code != 0) memset(r, 0, sizeof(*r));
    return f.code;
}

int agent_lease_encode(const struct host_lease *lease, void **data, size_t *size)
{
    Regent__Agent__Lease m = REGENT__AGENT__LEASE__INIT;
    Regent__Agent__Lease__Confirmer confirmers[FSM_SERVERS_MAX], *pointers[FSM_SERVERS_MAX];

    MUST(lease->confirmers_n <= FSM_SERVERS_MAX);
    for (uint32_t i = 0; i < lease->confirmers_n; i++) {
        regent__agent__lease__confirmer__init(&confirmers[i]);
        confirmers[i].name = fields_bytes(lease->confirmers[i].name);
        confirmers[i].address = fields_bytes(lease->confirmers[i].address);
        pointers[i] = &confirmers[i];
    }
    m.n_confirmers = lease->confirmers_n;
    m.confirmers = pointers;
    m.verdict = (uint32_t)lease->verdict;
    m.leader = fields_bytes(lease->leader);
    m.token = lease->token;
    m.length_ms = lease->length_ms;
    return fields_pack(&m.base, data, size);
}

static void read_lease(struct fields *f, const Regent__Agent__Lease *m, struct host_lease *lease)
{
    lease->verdict = (enum host_lease_verdict)fields_below(f, "verdict", m->verdict, HOST_LEASE_VERDICTS_N);
    FIELDS_TEXT(f, m->leader, lease->leader);
    lease->token = m->token;
    lease->length_ms = fields_below(f, "length", m->length_ms, FSM_LEASE_MAX_MS + 1);
    /* To nftables a time-out of 0 means none. */
    if (lease->verdict == HOST_LEASE_GRANTED && (lease->token == 0 || lease->length_ms < FSM_LEASE_MIN_MS))
        fields_fail(f, -EPROTO, "a grant", "has no token or no length");
    lease->confirmers_n = (uint32_t)fields_count(f, "confirmers", m->n_confirmers, FSM_SERVERS_MAX);
    for (uint32_t i = 0; i < lease->confirmers_n; i++) {
        FIELDS_TEXT(f, m->confirmers[i]->name, lease->confirmers[i].name);
        FIELDS_TEXT(f, m->confirmers[i]->address, lease->confirmers[i].address);
    }
}

int agent_lease_decode(struct host_lease *lease, const void *data, size_t size, struct err *e)
{
    struct fields f = {.e = e, .what = "lease"};
    ProtobufCMessage *m = fields_unpack(&f, &regent__agent__lease__descriptor, data, size, AGENT_MESSAGE_MAX);

    memset(lease, 0, sizeof(*lease));
    if (m == NULL) return f.code;
    read_lease(&f, (const Regent__Agent__Lease *)m, lease);
    protobuf_c_message_free_unpacked(m, NULL);
    if (f.code != 0) memset(lease, 0, sizeof(*lease));
    return f.code;
}
