/* Commands between bytes and structs: see proto/convert.h. The bytes come from the log and are treated as hostile. */
#include <errno.h>
#include <string.h>

#include "fsm/positions.h"
#include "fsm/version.h"
#include "proto/command.fields.h"
#include "proto/convert.h"

typedef Regent__Command__Command command_message;

void write_step_identities(struct fields_room *room, Regent__Command__PlanStep *m, const struct fsm_cmd_plan_step *s)
{
    FIELDS_LIST(room, m->identities, FSM_SERVERS_MAX);
    for (uint32_t i = 0; i < FSM_SERVERS_MAX; i++) {
        if (s->identity[i][0] == '\0') continue;
        Regent__Command__PlanStep__Identity *id = fields_take(room, sizeof(*id));
        regent__command__plan_step__identity__init(id);
        id->server = i;
        id->identity = fields_bytes(s->identity[i]);
        id->server_id = s->server_id[i];
        m->identities[m->n_identities++] = id;
    }
}

void read_step_identities(struct fields *f, const Regent__Command__PlanStep *m, struct fsm_cmd_plan_step *s)
{
    size_t n = fields_count(f, "identities", m->n_identities, FSM_SERVERS_MAX);

    for (size_t i = 0; i < n; i++) {
        const Regent__Command__PlanStep__Identity *from = m->identities[i];
        uint32_t server = fields_below(f, "identity's server", from->server, FSM_SERVERS_MAX);

        fields_known(f, "identity", &from->base);
        if (s->identity[server][0] != '\0' || from->identity.len == 0) {
            fields_fail(f, -EPROTO, "identity", "is there twice or empty");
            return;
        }
        FIELDS_TEXT(f, from->identity, s->identity[server]);
        s->server_id[server] = from->server_id;
    }
}

int proto_command_encode(const struct fsm_command *command, void **data, size_t *size)
{
    FIELDS_ROOM(room);
    command_message *m = write_command_command(&room, command);
    struct long_texts texts = {.n = 0};

    fsm_command_positions(command, long_texts_each, &texts);
    if (texts.missing) return -ENOENT;
    m->n_texts = texts.n;
    m->texts = texts.texts;
    m->needs = command->version != 0 ? command->version : fsm_command_needs(command);
    m->kind = (uint32_t)command->kind;
    return fields_pack(&m->base, data, size);
}

static uint32_t version_of(const command_message *m)
{
    return m->needs != 0 ? m->needs : FSM_VERSION_FIRST;
}

int proto_command_decode_at(struct fsm_command *command, const void *data, size_t size, uint32_t active, struct err *e)
{
    struct fields f = {.e = e, .what = "command"};
    struct long_texts texts;
    command_message *m;

    memset(command, 0, sizeof(*command));
    m = (command_message *)fields_unpack(&f, &regent__command__command__descriptor, data, size, PROTO_COMMAND_SIZE_MAX);
    if (m == NULL) return f.code;
    if (version_of(m) > active) fields_fail(&f, -ENOTSUP, "it", "needs a newer version");
    fields_known(&f, "the command", &m->base);
    if (m->n_texts > 0 && version_of(m) < FSM_VERSION_LONG_TEXTS) fields_fail(&f, -ENOTSUP, "it", "has long texts");
    if (f.code == 0) long_texts_read(&f, &texts, m->texts, m->n_texts);
    if (fsm_kind_needs(m->kind) != 0) command->kind = (enum fsm_command_kind)m->kind;
    if (f.code == 0) read_command_command(&f, m, command);
    if (command->kind == CMD_NONE) fields_fail(&f, -ENOTSUP, "the kind", "is not known to this version");
    if (f.code != 0) memset(command, 0, sizeof(*command));
    if (f.code == 0 || f.code == -ENOTSUP) {
        command->id.client = m->client;
        command->id.seq = m->seq;
        command->id.since = m->since;
        command->time.us = m->time_us;
        command->version = version_of(m);
    }
    regent__command__command__free_unpacked(m, NULL);
    return f.code;
}

int proto_command_decode(struct fsm_command *command, const void *data, size_t size, struct err *e)
{
    return proto_command_decode_at(command, data, size, FSM_VERSION_MAX, e);
}
