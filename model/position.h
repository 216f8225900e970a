/* Positions as text, whatever the flavour: the algebra of model/gtid/gtid.h behind one door. PURE. */
#ifndef REGENT_MODEL_POSITION_H
#define REGENT_MODEL_POSITION_H

#include "model/gtid/gtid.h"
#include "model/view.h"

/* True when 'a' contains all of 'b'. False when one of them cannot be read. */
bool position_contains(enum fsm_flavour flavour, const char *a, const char *b);

/* True when both end, in some domain, with the same number by different servers. Always false for sets. */
bool position_conflicts(enum fsm_flavour flavour, const char *a, const char *b);

/* True when 'b' has a domain of which 'a' has no transaction. Always false for sets. */
bool position_lacks_domain(enum fsm_flavour flavour, const char *a, const char *b);
/* Server ids of the possible writers. */
struct position_authors {
    unsigned n;
    uint32_t id[FSM_SERVERS_MAX];
    uint32_t predecessor; /* Has handed over to them at 'since', and writes no more; 0: none. */
};

/* True when 'a' ends, in some domain, with a transaction after 'since' that none of the 'authors' wrote, while the last
 * one of 'since' in that domain is theirs or their predecessor's. Always false for sets: see plan/errant.h. */
bool position_is_foreign(enum fsm_flavour flavour, const char *a, const char *since,
                         const struct position_authors *authors);

/* True when 'a' ends, in some domain, with a transaction of server 'id' that 'b' does not contain: that server wrote
 * it. A set has no server ids: there any transaction that 'b' lacks counts. */
bool position_is_own(enum fsm_flavour flavour, const char *a, const char *b, uint32_t id);
/* The same for a server that was read. In a set only its UUID counts. */
bool position_has_own(enum fsm_flavour flavour, const char *a, const char *b, const struct view_facts *author);
/* Sets only: true when 'a' has a transaction of any other server that 'b' lacks. */
bool position_has_others(const char *a, const char *b, const struct view_facts *author);

/* True when 'a' ends, in a domain that 'b' has too, with a transaction of server 'id' and a greater number than the
 * last of 'b'. When 'b' is the binary log of that server, read later than 'a', then this log lacks transactions that
 * the server once sent. Always false for sets. */
bool position_is_ahead(enum fsm_flavour flavour, const char *a, const char *b, uint32_t id);
/* The same for either flavour, with the binary log of a server that was read. */
bool position_is_ahead_of(enum fsm_flavour flavour, const char *a, const struct view_facts *author);

enum { POSITION_OUT_OF_ORDER = 1950, POSITION_PRIOR_FAILED = 1964 }; /* MariaDB's errors. */
/* MariaDB: true when the applier has refused a transaction whose number another server had taken, and has executed
 * later ones. Parallel workers do that within one group of commits; a start would continue behind the missing one. */
bool position_has_hole(const struct view_facts *facts);
/* True also when its error leaves that open, and its last transaction is its own: that one hides an earlier one. Only
 * its binary log can tell, from position_window_n() transactions before its position on. */
bool position_may_have_hole(const struct view_facts *facts);
/* The same for any of its channels, such as the link of a standby site's head. */
bool position_may_have_hole_in(const struct view_facts *facts, const struct view_channel *channel);
/* Workers commit at most one transaction each in the group in which one is refused. An own transaction further back is
 * from its time as master. */
uint64_t position_window_n(const struct view_facts *facts);
#define POSITION_HOLE "its parallel workers have skipped a transaction of the master with the same number"
/* MariaDB: true when the applier still shows that error, but the binary log no longer has what was in its way. */
bool position_is_in_order_again(const struct view_facts *facts);
/* MariaDB: true when the refused GTID itself is in the way. A replicated ALTER TABLE that is the first to open a MEMORY
 * table logs its emptying under that GTID. */
bool position_is_logged_twice(const struct view_channel *channel);

/* How many transactions of 'b' are not in 'a', by their numbers; UINT64_MAX when one of them cannot be read. */
uint64_t position_lacks(enum fsm_flavour flavour, const char *a, const char *b);

/* into := into union 'add', in canonical text. Returns false, with 'into' unchanged, when one cannot be read or the
 * union does not fit. */
bool position_add(enum fsm_flavour flavour, char into[FSM_GTID_SIZE], const char *add);
/* The end of a server's binary log. On MariaDB with the domains that it has executed and that this log lacks
 * altogether, as that of a restored server does while they are idle. An empty log stays empty. */
void position_of_binlog(enum fsm_flavour flavour, const struct view_facts *facts, char out[FSM_GTID_SIZE]);

/* into := the part of 'into' that 'with' contains too. Returns false, with 'into' unchanged, as position_add(). */
bool position_intersect(enum fsm_flavour flavour, char into[FSM_GTID_SIZE], const char *with);

/* Two arguments for a message that compares 'a' and 'b'. */
#define POSITION_PAIR(a, b) gtid_brief((a), (b)).text, gtid_brief((b), (a)).text

#endif
