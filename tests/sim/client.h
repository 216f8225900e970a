/* Clients of a cluster: each writes a row, waits for the OK, thinks, and writes the next; when its server refuses it,
 * it tries another. The checkers learn which rows were acknowledged. */
#ifndef REGENT_TESTS_SIM_CLIENT_H
#define REGENT_TESTS_SIM_CLIENT_H

#include "tests/sim/world.h"

struct client;

/* Adds the client's node, and boots it. It writes as soon as client_start() is called. */
struct client *client_new(struct site *site, unsigned index);
void client_free(struct client *client);
void client_start(struct client *client);
void client_stop(struct client *client); /* For good. */
/* Lets the time since the last OK of that cluster count as an outage, and stops counting. */
void client_end_outage(struct site *site);
/* True while it waits for the answer to a write that it has sent to a server other than 'server'. */
bool client_waits_elsewhere(const struct client *client, unsigned server);

#endif
