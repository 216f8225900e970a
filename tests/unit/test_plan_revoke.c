/* REVOKE, rule by rule (plan/failover/revoke.c): whom it asks what, whose word ends a reign, what counts as received,
 * who may hold it. Each test says what the servers answered, and looks at what follows from that alone. */
#include "tests/unit/revoke_rig.h"

static void only_the_reading_of_revoke_is_a_proof(void **state)
{
    (void)state;
    for (uint8_t i = DB2; i <= DB4; i++) (void)is_revoked(i, LATE_MS, "0-11-1240", "0-11-1240");
    h->outcomes[DB2].began_at.us = 2000;
    h->view.readings[DB2].asked_at.us = 1999;
    assert_waits();
    h->view.readings[DB2].asked_at.us = 2001;
    (void)assert_goes_on(DB2, "0-11-1240"); /* The probes show less. */
    h->view.readings[DB2].set = false;
    assert_waits();
}

/* --- requested verbs --- */

static void a_promoted_one_is_closed_while_it_is_seen_open(void **state)
{
    (void)state;
    (void)was_promoted(DB3, FSM_BIT(DB4));
    assert_int_equal(asked(DB3), VERB_REVOKE);
    HANDMADE_FACTS(h, DB3, f->read_only = false);
    assert_int_equal(asked(DB3), VERB_CLOSE);
    assert_int_equal(asked(DB4), VERB_REVOKE);
    (void)is_closed(DB3, SOON_MS, "0-11-1234"); /* Once: then it is revoked, whatever an older look says. */
    assert_int_equal(asked(DB3), VERB_REVOKE);
    (void)says(DB3, VERB_REVOKE, VERB_STATE_RUNNING, SOON_MS);
    assert_int_equal(asked(DB3), VERB_none);
    (void)is_revoked(DB3, SEEN_MS, "0-11-1234", "0-11-1234"); /* Seen before that. */
    assert_int_equal(asked(DB3), VERB_none);
    (void)is_revoked(DB3, SOON_MS, "0-11-1234", "0-11-1234"); /* Seen to be open after that. */
    assert_int_equal(asked(DB3), VERB_CLOSE);
}

/* CLOSE ends the sessions of probes, too. */
static void a_promoted_one_that_is_not_read_is_closed_to_the_end(void **state)
{
    (void)state;
    (void)was_promoted(DB3, FSM_BIT(DB4));
    cluster->reigns[0].ackers |= FSM_BIT(DB3);
    HANDMADE_FACTS(h, DB3, f->read_only = false); /* As it was seen last. */
    handmade_fails(h, DB3, VIEW_TIMED_OUT);
    assert_int_equal(asked(DB3), VERB_REVOKE);
    HANDMADE_FACTS(h, DB3, f->read_only = true);
    (void)says(DB3, VERB_CLOSE, VERB_STATE_UNKNOWN, SOON_MS);
    assert_int_equal(asked(DB3), VERB_CLOSE);
}

static void another_server_at_its_address_is_not_closed(void **state)
{
    (void)state;
    (void)was_promoted(DB3, FSM_BIT(DB4));
    HANDMADE_FACTS(h, DB3, (f->read_only = false, TEXT_COPY(f->identity, "another one")));
    assert_int_equal(asked(DB3), VERB_REVOKE);
    master_returns();
    assert_int_equal(asked(DB1), VERB_CLOSE);
    HANDMADE_FACTS(h, DB1, TEXT_COPY(f->identity, "another one"));
    assert_int_equal(asked(DB1), VERB_none);
}

/* An acker is asked in any case: without it nothing is proven. */
static void only_members_that_are_reached_are_wished_for(void **state)
{
    (void)state;
    assert_int_equal(asked(DB3), VERB_REVOKE);
    cluster->servers[DB3].maintenance = true;
    assert_int_equal(asked(DB3), VERB_none);
    cluster->servers[DB3].maintenance = false;
    cluster->servers[DB3].state = SERVER_QUARANTINED;
    assert_int_equal(asked(DB3), VERB_none);
    cluster->servers[DB3].state = SERVER_MEMBER;
    handmade_fails(h, DB3, VIEW_TIMED_OUT);
    assert_int_equal(asked(DB3), VERB_none);
    handmade_fails(h, DB2, VIEW_TIMED_OUT);
    cluster->servers[DB2].maintenance = true;
    assert_int_equal(asked(DB2), VERB_REVOKE);
    assert_int_equal(asked(DB4), VERB_REVOKE);
    cluster->servers[DB4].identity[0] = '\0'; /* Not enrolled. */
    assert_int_equal(asked(DB4), VERB_none);
}

/* An operator replaces a living master: closed first, its ackers attached, so that waiting commits are acknowledged;
 * then its end flows out, for a while. */
static void an_operator_closes_first_and_lets_the_end_flow_out(void **state)
{
    (void)state;
    plan->by_operator = true;
    master_returns();
    assert_int_equal(asked(DB1), VERB_CLOSE);
    assert_int_equal(asked(DB2), VERB_none);
    (void)is_closed(DB1, SOON_MS, "0-11-1240"); /* db2 was seen to have received 1234. */
    assert_int_equal(asked(DB2), VERB_none);
    (void)is_closed(DB1, SOON_MS, "0-11-1234");
    assert_int_equal(asked(DB2), VERB_REVOKE);
    (void)is_closed(DB1, 600, "0-11-1240");
    assert_int_equal(asked(DB2), VERB_REVOKE);
}

/* --- whose word ends a reign --- */

static void others_are_waited_for_a_short_while(void **state)
{
    (void)state;
    (void)is_revoked(DB2, SOON_MS, "0-11-1234", "0-11-1234");
    assert_waits();
    (void)is_revoked(DB2, LATE_MS, "0-11-1234", "0-11-1234");
    (void)is_revoked(DB3, SEEN_MS, "0-11-1234", "0-11-1234"); /* Who was only wished for. */
    assert_goes_on(DB2, "0-11-1234");
    cluster->reigns[0].ackers |= FSM_BIT(DB3); /* The last one that is needed counts. */
    cluster->reigns[0].started_s[DB3] = HANDMADE_STARTED_S;
    (void)is_revoked(DB2, SOON_MS, "0-11-1234", "0-11-1234");
    (void)is_revoked(DB3, LATE_MS, "0-11-1234", "0-11-1234");
    assert_waits();
    (void)is_revoked(DB2, LATE_MS, "0-11-1234", "0-11-1234");
    assert_goes_on(DB2, "0-11-1234");
    master_returns();
    (void)is_closed(DB1, SOON_MS, "0-11-1234"); /* As is the master, once it tells what it has. */
    assert_waits();
    (void)is_closed(DB1, LATE_MS, "0-11-1234");
    assert_goes_on(DB2, "0-11-1234");
    h->outcomes[DB2].age_ms = SOON_MS;
    assert_waits();
}

/* Who has forgotten what it received accounts for nothing that was acknowledged. */
static void who_has_forgotten_ends_no_reign_that_was_open(void **state)
{
    (void)state;
    has_forgotten(DB2, "0-11-1234");
    (void)is_revoked(DB3, LATE_MS, "0-11-1234", "0-11-1234");
    (void)is_revoked(DB4, LATE_MS, "0-11-1234", "0-11-1234");
    step_ms = LATE_MS;
    assert_waits();
    (void)is_revoked(DB2, LATE_MS, "0-11-1234", "0-11-1234");
    struct fsm_reign *never_open = was_promoted(DB3, FSM_BIT(DB4));
    never_open->lossless = never_open->opened = false;
    has_forgotten(DB4, "0-11-1230");
    h->view.readings[DB4].started_s = 77;
    const struct fsm_cmd_plan_step *s = assert_goes_on(DB2, "0-11-1234");
    assert_int_equal(s->revoked, FSM_BIT(DB2) | FSM_BIT(DB4));
    assert_true(s->started_s[DB4] == 77);
    assert_false(s->found[DB4].set);
    never_open->opened = never_open->lossless = true;
    never_open->started_s[DB4] = h->view.managers[h->view.self].servers[DB4].facts.started_s = 77;
    assert_waits();
    never_open->started_s[DB4] = 76; /* It has restarted since, so only the master of that reign can prove it. */
    (void)assert_goes_on(DB3, "0-11-1234");
}

/* The candidate's own reign needs no fence, for it is the one to be opened. */
static void a_candidates_own_reign_needs_no_fence(void **state)
{
    (void)state;
    (void)was_promoted(DB3, FSM_BIT(DB4));
    handmade_fails(h, DB4, VIEW_TIMED_OUT);
    plan->to = DB3;
    plan->acker = DB2;
    (void)is_revoked(DB2, LATE_MS, "0-11-1234", "0-11-1234");
    (void)is_revoked(DB3, LATE_MS, "0-11-1234", "0-11-1234");
    assert_goes_on(DB3, "0-11-1234");
    cluster->servers[DB3].maintenance = true;
    assert_waits();
}

/* It restarted, and is to go on: it holds all that it acknowledged when nothing was lost in its crash (A4). */
static void a_master_goes_on_when_it_is_closed_and_durable(void **state)
{
    (void)state;
    plan->to = DB1;
    handmade_fails(h, DB2, VIEW_TIMED_OUT);
    master_returns();
    step_ms = LATE_MS;
    assert_waits();
    (void)is_closed(DB1, LATE_MS, "0-11-1240");
    assert_int_equal(assert_goes_on(DB1, "0-11-1240")->fence, FENCE_F2_CLOSED);
    HANDMADE_FACTS(h, DB1, f->durable = false);
    assert_waits();
}

/* It was revoked, and read after that: 'received' from its master, 'binlog' with what somebody wrote on it. */
static void db2_has(const char *received, const char *binlog)
{
    (void)is_revoked(DB2, LATE_MS, binlog, binlog);
    HANDMADE_FACTS(h, DB2, (TEXT_COPY(f->channels[0].received, received), TEXT_COPY(f->binlog, binlog)));
}

/* Its host came back with an older state of its disk, say. Its acker may have the last copy of acknowledged writes. */
static void a_master_that_lost_data_does_not_go_on(void **state)
{
    (void)state;
    plan->to = DB1;
    master_returns();
    step_ms = LATE_MS;
    (void)is_closed(DB1, LATE_MS, "0-11-1234");
    (void)is_revoked(DB3, LATE_MS, "0-11-1234", "0-11-1234");
    (void)is_revoked(DB4, LATE_MS, "0-11-1234", "0-11-1234");
    db2_has("0-11-1240", "0-11-1240");
    assert_non_null(strstr(assert_fails(), "an acker has transactions that it lacks"));
    db2_has("0-11-1240", "0-12-1241"); /* And somebody wrote there, too. */
    assert_non_null(strstr(assert_fails(), "an acker has transactions that it lacks"));
    db2_has("0-11-1234", "0-12-1235"); /* That alone is no reason: no client of the master waits for it. */
    assert_int_equal(assert_goes_on(DB1, "0-11-1234")->fence, FENCE_F2_CLOSED);
}

/* An earlier plan let the acker db2 fetch from db3, which was written to by hand just then. db1 is to continue. */
static struct fsm_plan *db2_has_fetched_too_much(void)
{
    struct fsm_plan *earlier = &h->state.plans[1];
    *earlier = (struct fsm_plan){.token = 100, .kind = PLAN_FAILOVER, .state = PLAN_STATE_FAILED, .epoch = 8,
                                 .step = STEP_CATCH_UP, .to = DB2, .holder = DB3, .target = "0-11-1234"};
    plan->to = DB1;
    master_returns();
    step_ms = LATE_MS;
    (void)is_closed(DB1, LATE_MS, "0-11-1234");
    (void)is_revoked(DB3, LATE_MS, "0-11-1234", "0-11-1234");
    (void)is_revoked(DB4, LATE_MS, "0-11-1234", "0-11-1234");
    db2_has("0-13-1250", "0-13-1250");
    HANDMADE_FACTS(h, DB2, f->channels[0].source_server_id = cluster->servers[DB3].server_id);
    return earlier;
}

static void a_master_goes_on_without_what_its_acker_fetched_too_much(void **state)
{
    (void)state;
    (void)db2_has_fetched_too_much();
    const struct fsm_cmd_plan_step *s = assert_goes_on(DB1, "0-11-1234");
    assert_int_equal(s->set_aside, FSM_BIT(DB2));
    assert_int_not_equal(s->acker, DB2);
    assert_non_null(strstr(PHRASE_SHOWN(s->reason), "that the master lacks"));
    db2_has("0-11-1234", "0-11-1234"); /* That plan failed for another reason. */
    assert_int_equal(assert_goes_on(DB1, "0-11-1234")->set_aside, 0);
}

static void a_fetch_hides_no_loss_of_the_master(void **state)
{
    (void)state;
    TEXT_COPY(db2_has_fetched_too_much()->target, "0-11-1240");
    (void)assert_fails();
    db2_has_fetched_too_much()->epoch = cluster->epoch - 1; /* Its target says nothing of this reign. */
    (void)assert_fails();
    db2_has_fetched_too_much()->holder = DB4; /* It has had another source since. */
    (void)assert_fails();
    (void)db2_has_fetched_too_much();
    db2_has("0-11-1240", "0-11-1240");
    (void)assert_fails();
    (void)db2_has_fetched_too_much();
    (void)was_promoted(DB3, FSM_BIT(DB2)); /* Clients wrote them, and db2 acknowledged. */
    (void)assert_fails();
}

/* It was an acker of a reign that was given up: is it revoked for that one? */
static bool master_counts_as_revoked(void)
{
    const struct fsm_cmd_plan_step *s = assert_goes_on(DB2, "0-11-1234");
    assert_int_equal(s->revoked & ~FSM_BIT(DB1), FSM_BIT(DB2));
    if ((s->revoked & FSM_BIT(DB1)) != 0) assert_true(s->started_s[DB1] == HANDMADE_STARTED_S);
    return (s->revoked & FSM_BIT(DB1)) != 0;
}

static void a_closed_master_is_revoked_when_it_was_seen_to_receive_nothing(void **state)
{
    struct view_observation *seen = &h->view.managers[0].servers[DB1];
    (void)state;
    was_promoted(DB4, FSM_BIT(DB1))->loss_accepted = true;
    (void)is_revoked(DB2, LATE_MS, "0-11-1234", "0-11-1234");
    master_returns();
    (void)is_closed(DB1, LATE_MS, "0-11-1234");
    assert_true(master_counts_as_revoked());
    seen->age_ms = LATE_MS; /* Seen before it was closed. */
    assert_false(master_counts_as_revoked());
    seen->age_ms = SEEN_MS;
    seen->facts.started_s++;
    assert_false(master_counts_as_revoked());
    seen->facts.started_s--;
    seen->facts.replica_enabled = true;
    assert_false(master_counts_as_revoked());
    seen->facts.replica_enabled = false;
    seen->facts.channels_n = 2;
    seen->facts.channels[0].io = seen->facts.channels[1].io = VIEW_IO_NO;
    assert_true(master_counts_as_revoked());
    seen->facts.channels[1].io = VIEW_IO_CONNECTING;
    assert_false(master_counts_as_revoked());
    seen->facts.channels_n = 1;
    assert_true(master_counts_as_revoked());
    seen->facts.channels_n = VIEW_CHANNELS_MAX + 1; /* More than can be looked at. */
    assert_false(master_counts_as_revoked());
    seen->facts.channels_n = 0;
    TEXT_COPY(seen->facts.identity, "another one");
    assert_false(master_counts_as_revoked());
    TEXT_COPY(seen->facts.identity, cluster->servers[DB1].identity);
    seen->outcome = VIEW_TIMED_OUT;
    assert_false(master_counts_as_revoked());
}

/* A lossless cluster begins no reign for which nobody can acknowledge; others may. */
static void only_a_lossless_cluster_needs_an_acker(void **state)
{
    (void)state;
    (void)is_revoked(DB2, LATE_MS, "0-11-1234", "0-11-1234");
    handmade_fails(h, DB3, VIEW_TIMED_OUT);
    handmade_fails(h, DB4, VIEW_TIMED_OUT);
    assert_int_equal(assert_goes_on(DB2, "0-11-1234")->acker, FSM_SERVER_NONE);
    cluster->durability = DURABILITY_LOSSLESS;
    assert_waits();
}

/* --- what was received (A4) --- */

/* Its own transactions stand in its binlog only: read after it was revoked. */
static void what_a_promoted_one_wrote_itself_counts(void **state)
{
    const struct fsm_cmd_plan_step *s;
    (void)state;
    (void)was_promoted(DB3, FSM_BIT(DB4));
    plan->to = DB3;
    HANDMADE_FACTS(h, DB3, TEXT_COPY(f->binlog, "0-13-1236"));
    (void)is_revoked(DB2, LATE_MS, "0-11-1234", "0-11-1234");
    (void)is_revoked(DB3, LATE_MS, "0-11-1234", "0-11-1234");
    (void)is_revoked(DB4, LATE_MS, "0-11-1234", "0-11-1234");
    s = assert_goes_on(DB3, "0-13-1236");
    assert_string_equal(s->found[DB3].executed, "0-13-1236");
    (void)is_revoked(DB3, SEEN_MS, "0-11-1234", "0-11-1234"); /* Read before. */
    assert_false(assert_goes_on(DB2, "0-11-1234")->found[DB3].set);
    (void)is_revoked(DB3, LATE_MS, "0-11-1234", "0-11-1234");
    HANDMADE_FACTS(h, DB3, TEXT_COPY(f->identity, "another one"));
    cluster->reigns[0].ackers |= FSM_BIT(DB3);
    cluster->reigns[0].k = 2; /* One of both is enough. */
    plan->by_operator = true;
    plan->to = DB2;
    cluster->reigns[0].started_s[DB3] = HANDMADE_STARTED_S;
    s = assert_goes_on(DB2, "0-11-1234");
    assert_false(s->found[DB3].set);
    HANDMADE_FACTS(h, DB3, TEXT_COPY(f->identity, cluster->servers[DB3].identity));
    handmade_fails(h, DB3, VIEW_TIMED_OUT);
    s = assert_goes_on(DB2, "0-11-1234");
    assert_false(s->found[DB3].set);
}

/* What an acker of a reign that was not given up holds may have been acknowledged, quarantined or not (S2). */
static void what_a_quarantined_acker_holds_counts(void **state)
{
    (void)state;
    cluster->servers[DB2].state = SERVER_QUARANTINED;
    (void)is_revoked(DB2, LATE_MS, "0-11-1240", "0-11-1240");
    (void)is_revoked(DB3, LATE_MS, "0-11-1234", "0-11-1234");
    (void)is_revoked(DB4, LATE_MS, "0-11-1234", "0-11-1234");
    (void)assert_fails(); /* It may not be fetched from. */
    (void)is_revoked(DB3, LATE_MS, "0-11-1240", "0-11-1234");
    assert_goes_on(DB3, "0-11-1240");
    (void)is_revoked(DB3, LATE_MS, "0-11-1234", "0-11-1234");
    (void)is_revoked(DB4, LATE_MS, "0-11-1234", "0-11-1234");
    was_promoted(DB4, FSM_BIT(DB2))->loss_accepted = true; /* Given up for one reign, not for the other. */
    (void)assert_fails();
}

/* A follower that proves nothing, and has what is not its master's, is left behind; an acker's is not judged. */
static void what_somebody_wrote_on_a_follower_does_not_count(void **state)
{
    const struct fsm_cmd_plan_step *s;
    (void)state;
    (void)is_revoked(DB2, LATE_MS, "0-11-1234", "0-11-1234");
    (void)is_revoked(DB3, LATE_MS, "0-11-1234", "0-11-1234");
    (void)is_revoked(DB4, LATE_MS, "0-14-1240", "0-14-1240");
    s = assert_goes_on(DB2, "0-11-1234");
    assert_int_equal(s->set_aside, FSM_BIT(DB4));
    assert_int_equal(s->acker, DB3);
    assert_string_not_equal(PHRASE_SHOWN(s->reason), "");
    (void)is_revoked(DB4, LATE_MS, "0-11-1234", "0-11-1234");
    s = assert_goes_on(DB2, "0-11-1234");
    assert_int_equal(s->set_aside, 0);
    assert_string_equal(PHRASE_SHOWN(s->reason), "");
    (void)is_revoked(DB2, LATE_MS, "0-14-1240", "0-11-1234");
    s = assert_goes_on(DB2, "0-14-1240");
    assert_int_equal(s->set_aside, 0);
}

/* --- who holds it --- */

/* db2, the only acker, has all; it cannot be promoted itself. */
static void db3_is_to_fetch(void)
{
    cluster->servers[DB2].maintenance = true;
    (void)is_revoked(DB2, LATE_MS, "0-11-1240", "0-11-1234");
    (void)is_revoked(DB3, LATE_MS, "0-11-1234", "0-11-1234");
    (void)is_revoked(DB4, LATE_MS, "0-11-1230", "0-11-1230");
    plan->to = DB3;
}

static void a_holder_gives_what_the_candidate_lacks(void **state)
{
    (void)state;
    db3_is_to_fetch();
    assert_int_equal(assert_goes_on(DB3, "0-11-1240")->holder, DB2);
    (void)is_revoked(DB4, LATE_MS, "0-11-1240", "0-11-1240"); /* Best who has executed it. */
    assert_int_equal(assert_goes_on(DB3, "0-11-1240")->holder, DB4);
}

static void nothing_is_fetched_from_a_stopped_applier(void **state)
{
    (void)state;
    db3_is_to_fetch();
    h->outcomes[DB2].stuck = true;
    assert_int_equal(asked(DB2), VERB_SALVAGE); /* The cause may have been corrected. */
    TEXT_COPY(h->view.readings[DB2].executed, "0-11-1240"); /* It has executed all of it. */
    assert_int_equal(assert_goes_on(DB3, "0-11-1240")->holder, DB2);
}

/* What somebody wrote there would be fetched in the place of what was acknowledged. */
static void nothing_is_fetched_from_who_was_written_to(void **state)
{
    (void)state;
    db3_is_to_fetch();
    HANDMADE_FACTS(h, DB2, TEXT_COPY(f->binlog, "0-12-1236"));
    assert_non_null(strstr(assert_fails(), "written there by hand"));
    HANDMADE_FACTS(h, DB2, TEXT_COPY(f->binlog, "0-99-1236")); /* Through it, from elsewhere. */
    assert_non_null(strstr(assert_fails(), "written there by hand"));
    HANDMADE_FACTS(h, DB2, TEXT_COPY(f->binlog, "0-11-1236"));
    assert_int_equal(assert_goes_on(DB3, "0-11-1240")->holder, DB2);
}

/* The old master is asked for its end when nobody else can give what an acker has: closed first. */
static void a_closed_master_is_the_last_holder(void **state)
{
    (void)state;
    db3_is_to_fetch();
    h->outcomes[DB2].stuck = true;
    master_returns();
    (void)says(DB1, VERB_CLOSE, VERB_STATE_UNKNOWN, SOON_MS);
    assert_waits();
    step_ms = WORK_GIVE_UP_MS;
    assert_int_equal(asked(DB2), VERB_SALVAGE);
    step_ms = 0;
    (void)is_closed(DB1, LATE_MS, "0-11-1240");
    HANDMADE_FACTS(h, DB1, (TEXT_COPY(f->binlog, "0-11-1240"), TEXT_COPY(f->executed, "0-11-1200")));
    assert_int_equal(assert_goes_on(DB3, "0-11-1240")->holder, DB1);
    was_promoted(DB4, FSM_BIT(DB1))->loss_accepted = true; /* It may still acknowledge for that one: not seen quiet. */
    HANDMADE_FACTS(h, DB1, f->replica_enabled = true);
    assert_waits(); /* For who may have executed it. */
    step_ms = WORK_GIVE_UP_MS;
    assert_int_equal(asked(DB2), VERB_SALVAGE);
    HANDMADE_FACTS(h, DB1, f->replica_enabled = false);
    assert_int_equal(assert_goes_on(DB3, "0-11-1240")->holder, DB1);
}

/* What nobody can give, and no acker has, is left behind, with who has it, and with nobody else. */
static void what_no_acker_has_and_nobody_gives_is_left_behind(void **state)
{
    (void)state;
    (void)is_revoked(DB2, LATE_MS, "0-11-1234", "0-11-1234");
    (void)is_revoked(DB3, LATE_MS, "0-11-1230", "0-11-1230");
    is_revoked(DB4, LATE_MS, "0-11-1250", "0-11-1230")->stuck = true;
    assert_int_equal(assert_goes_on(DB2, "0-11-1234")->set_aside, FSM_BIT(DB4));
    h->outcomes[DB4].stuck = false;
    assert_int_equal(assert_goes_on(DB2, "0-11-1250")->set_aside, 0);
}

/* Who has forgotten what it received proves nothing, and can give what it executed. */
static void who_has_forgotten_can_give_what_it_executed(void **state)
{
    const struct fsm_cmd_plan_step *s;
    (void)state;
    db3_is_to_fetch();
    h->outcomes[DB2].stuck = true;
    has_forgotten(DB4, "0-11-1240");
    s = assert_goes_on(DB3, "0-11-1240");
    assert_int_equal(s->holder, DB4);
    assert_true(s->found[DB4].set);
    assert_string_equal(s->found[DB4].executed, "0-11-1240");
    (void)says(DB4, VERB_REVOKE, VERB_STATE_FAILED, LATE_MS); /* It says nothing. */
    step_ms = WORK_GIVE_UP_MS;
    assert_int_equal(asked(DB2), VERB_SALVAGE);
}

/* --- what a restarted server still holds --- */

static void a_restarted_one_executes_its_relay_log_and_is_asked_again(void **state)
{
    (void)state;
    has_forgotten(DB2, "0-11-1230");
    assert_int_equal(asked(DB2), VERB_SALVAGE);
    (void)says(DB2, VERB_SALVAGE, VERB_STATE_RUNNING, SOON_MS);
    assert_int_equal(asked(DB2), VERB_none);
    (void)says(DB2, VERB_SALVAGE, VERB_STATE_UNKNOWN, SOON_MS);
    assert_int_equal(asked(DB2), VERB_SALVAGE);
    says(DB2, VERB_SALVAGE, VERB_STATE_FAILED, SOON_MS)->forgotten = true;
    assert_int_equal(asked(DB2), VERB_SALVAGE);
    (void)says(DB2, VERB_SALVAGE, VERB_STATE_FAILED, SOON_MS); /* It receives again. */
    assert_int_equal(asked(DB2), VERB_REVOKE);
    (void)says(DB2, VERB_SALVAGE, VERB_STATE_DONE, SOON_MS);
    assert_int_equal(asked(DB2), VERB_REVOKE);
}

static void one_plan_waits_for_a_long_relay_log(void **state)
{
    (void)state;
    (void)is_revoked(DB3, LATE_MS, "0-11-1230", "0-11-1230");
    (void)is_revoked(DB4, LATE_MS, "0-11-1230", "0-11-1230");
    (void)says(DB2, VERB_SALVAGE, VERB_STATE_RUNNING, LATE_MS);
    step_ms = 3600000;
    assert_waits();
    assert_non_null(strstr(update.why, "until the relay log of db2 is executed"));
}

/* An operator accepts what cannot be helped; the rows in a relay log can, however long it takes. */
static void no_loss_is_accepted_while_a_relay_log_is_executed(void **state)
{
    (void)state;
    plan->by_operator = plan->accept_loss = true;
    plan->to = DB3;
    (void)is_revoked(DB3, LATE_MS, "0-11-1230", "0-11-1230");
    (void)is_revoked(DB4, LATE_MS, "0-11-1230", "0-11-1230");
    has_forgotten(DB2, "0-11-1230");
    step_ms = 2 * WORK_GIVE_UP_MS;
    assert_waits();
    (void)says(DB2, VERB_SALVAGE, VERB_STATE_RUNNING, LATE_MS);
    assert_waits();
    struct verb_outcome *o = says(DB2, VERB_SALVAGE, VERB_STATE_FAILED, LATE_MS);
    o->forgotten = true; /* Not in time. */
    assert_waits();
    o->stuck = true;
    TEXT_COPY(h->view.readings[DB2].executed, "0-11-1230");
    const struct fsm_cmd_plan_step *s = assert_goes_on(DB3, "0-11-1230");
    assert_int_equal(s->set_aside, FSM_BIT(DB2)); /* Nobody starts its replication, which would drop the relay log. */
    assert_int_equal(s->acker, DB4);
    assert_non_null(strstr(PHRASE_SHOWN(s->reason), "relay log"));
}

/* The old master came back with more of its own, and db2 has meanwhile fetched more of another domain. */
static void an_operator_can_give_up_a_closed_master_that_has_gone_apart(void **state)
{
    (void)state;
    plan->by_operator = true;
    cluster->reigns[0].lossless = false;
    master_returns();
    (void)is_closed(DB1, 10000, "0-11-1240,7-21-5");
    (void)is_revoked(DB2, 10000, "0-11-1234,7-21-9", "0-11-1234,7-21-9");
    h->view.readings[DB2].started_s++; /* It was restarted, so only the master proves the end of the reign. */
    (void)is_revoked(DB3, 10000, "0-11-1234,7-21-5", "0-11-1234,7-21-5");
    (void)is_revoked(DB4, 10000, "0-11-1234,7-21-5", "0-11-1234,7-21-5");
    step_ms = 10000;
    h->state.version = FSM_VERSION_CODES;
    assert_true(phrase_has(assert_fails(), PHRASE_master_is_apart));
    plan->accept_loss = true;
    assert_goes_on(DB2, "0-11-1234,7-21-9");
    /* Nothing is given up where the candidate can fetch it. */
    (void)is_closed(DB1, 10000, "0-11-1240,7-21-9");
    assert_int_equal(assert_goes_on(DB2, "0-11-1240,7-21-9")->holder, DB1);
}

/* The candidate of a failed failover has its reign row under the number of the closed master's last transaction. */
static void a_reign_row_with_the_number_of_the_masters_tail_is_apart(void **state)
{
    (void)state;
    plan->by_operator = true;
    cluster->reigns[0].lossless = false;
    (void)was_promoted(DB2, FSM_BIT(DB3));
    master_returns();
    (void)is_closed(DB1, 10000, "0-11-1235");
    (void)is_revoked(DB2, 10000, "0-12-1235", "0-12-1235");
    (void)is_revoked(DB3, 10000, "0-12-1235", "0-12-1235");
    (void)is_revoked(DB4, 10000, "0-11-1234", "0-11-1234");
    step_ms = 10000;
    h->state.version = FSM_VERSION_CODES;
    assert_true(phrase_has(assert_fails(), PHRASE_master_is_apart));
    plan->accept_loss = true;
    assert_goes_on(DB2, "0-12-1235");
}

/* The plan was begun for db3, which has then received what somebody wrote elsewhere: it has not executed it yet, so
 * only what REVOKE found tells. */
static void a_follower_with_a_stranger_transaction_is_no_candidate(void **state)
{
    (void)state;
    plan->to = DB3;
    (void)is_revoked(DB2, LATE_MS, "0-11-1234", "0-11-1234");
    (void)is_revoked(DB3, LATE_MS, "0-11-1234", "0-11-1234");
    (void)is_revoked(DB4, LATE_MS, "0-11-1234", "0-11-1234");
    assert_goes_on(DB3, "0-11-1234");
    (void)is_revoked(DB3, LATE_MS, "0-14-1235", "0-11-1234");
    assert_goes_on(DB2, "0-11-1234");
    plan->by_operator = true; /* What an operator asked for is refused, not replaced. */
    master_returns();
    (void)is_closed(DB1, 600, "0-11-1234");
    assert_waits();
}

static void master_is_silent_and_agents_can_reject(void)
{
    handmade_fails(h, DB1, VIEW_TIMED_OUT);
    agent = (struct host_view){.is_connected = true, .report = {.version = "10.11.14-MariaDB", .can_reject = true}};
}

static void the_acker_of_a_silent_master_is_stopped_when_its_agent_rejects(void **state)
{
    (void)state;
    struct host_order order = {0};
    master_is_silent_and_agents_can_reject();
    agent.report.reject_token = agent.reject_token = 60; /* Of an earlier failover. */
    agent.reject_ms = 60000;
    assert_int_equal(asked(DB2), VERB_none);
    assert_int_equal(asked(DB3), VERB_REVOKE);
    assert_int_equal(update.rejecting, FSM_BIT(DB2));
    reject_order(&(struct plan_input){.state = &h->state, .view = &h->view}, DB2, &order);
    assert_int_equal(order.reject_token, 117);
    assert_string_equal(order.reject_host, "127.0.0.1");
    assert_int_equal(order.reject_port, 3311);
    agent.report.reject_token = 117;
    assert_int_equal(asked(DB2), VERB_REVOKE);
    assert_int_equal(update.rejecting, 0);
}

static void an_agent_is_awaited_for_100_ms(void **state)
{
    (void)state;
    master_is_silent_and_agents_can_reject();
    agent.reject_token = 117;
    agent.reject_ms = 99;
    assert_int_equal(asked(DB2), VERB_none);
    agent.reject_ms = 100;
    assert_int_equal(asked(DB2), VERB_REVOKE);
}

static void no_agent_is_awaited_where_it_would_not_help(void **state)
{
    (void)state;
    master_is_silent_and_agents_can_reject();
    agent.report.can_reject = false;
    assert_int_equal(asked(DB2), VERB_REVOKE);

    master_is_silent_and_agents_can_reject();
    handmade_fails(h, DB1, VIEW_REFUSED);
    assert_int_equal(asked(DB2), VERB_REVOKE);

    master_returns(); /* It is closed, and may be fetched from. */
    assert_int_equal(asked(DB2), VERB_REVOKE);

    master_is_silent_and_agents_can_reject();
    says(DB2, VERB_REVOKE, VERB_STATE_FAILED, SOON_MS);
    assert_int_equal(asked(DB2), VERB_REVOKE);
}

static enum fsm_step next_step(const char *executed, const char *received_by_db4)
{
    is_revoked(DB2, LATE_MS, "0-11-1234", executed);
    is_revoked(DB3, LATE_MS, "0-11-1200", "0-11-1200");
    is_revoked(DB4, LATE_MS, received_by_db4, received_by_db4);
    decide();
    assert_true(update.propose && update.command.kind == CMD_PLAN_STEP);
    return update.command.u.plan_step.next;
}

static void a_candidate_that_has_executed_all_takes_the_short_cut(void **state)
{
    (void)state;
    assert_int_equal(next_step("0-11-1234", "0-11-1234"), STEP_APPLY); /* In version 1. */
    h->state.version = 2;
    assert_int_equal(next_step("0-11-1234", "0-11-1234"), STEP_ESTABLISH);
    assert_int_equal(next_step("0-11-1233", "0-11-1234"), STEP_APPLY);
    assert_int_equal(next_step("0-11-1234", "0-11-1235"), STEP_APPLY);
    assert_int_equal(next_step("7-11-5,0-11-1234", "0-11-1234"), STEP_ESTABLISH);
    assert_string_equal(update.command.u.plan_step.found[DB2].executed, update.command.u.plan_step.target);
}

static void a_far_replica_is_awaited_only_when_it_has_more(void **state)
{
    (void)state;
    (void)is_revoked(DB2, SOON_MS, "0-11-1234", "0-11-1234");
    (void)is_revoked(DB3, SOON_MS, "0-11-1234", "0-11-1234");
    assert_waits();
    h->view.managers[0].servers[DB4].far_ms = 150;
    decide();
    assert_true(update.propose && update.command.kind == CMD_PLAN_STEP);
    HANDMADE_FACTS(h, DB4, TEXT_COPY(f->channels[0].received, "0-11-1235"));
    h->outcomes[DB2].age_ms = h->outcomes[DB3].age_ms = 1799;
    assert_waits();
    h->outcomes[DB2].age_ms = h->outcomes[DB3].age_ms = 1800;
    decide();
    assert_true(update.propose && update.command.kind == CMD_PLAN_STEP);
    assert_int_equal(update.command.u.plan_step.acker, DB3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_promoted_one_is_closed_while_it_is_seen_open),
        TEST(a_promoted_one_that_is_not_read_is_closed_to_the_end),
        TEST(another_server_at_its_address_is_not_closed),
        TEST(only_members_that_are_reached_are_wished_for),
        TEST(an_operator_closes_first_and_lets_the_end_flow_out),
        TEST(a_follower_with_a_stranger_transaction_is_no_candidate),
        TEST(others_are_waited_for_a_short_while),
        TEST(who_has_forgotten_ends_no_reign_that_was_open),
        TEST(a_candidates_own_reign_needs_no_fence),
        TEST(a_master_goes_on_when_it_is_closed_and_durable),
        TEST(a_master_that_lost_data_does_not_go_on),
        TEST(a_master_goes_on_without_what_its_acker_fetched_too_much),
        TEST(a_fetch_hides_no_loss_of_the_master),
        TEST(a_closed_master_is_revoked_when_it_was_seen_to_receive_nothing),
        TEST(only_a_lossless_cluster_needs_an_acker),
        TEST(what_a_promoted_one_wrote_itself_counts),
        TEST(what_a_quarantined_acker_holds_counts),
        TEST(what_somebody_wrote_on_a_follower_does_not_count),
        TEST(a_holder_gives_what_the_candidate_lacks),
        TEST(nothing_is_fetched_from_a_stopped_applier),
        TEST(nothing_is_fetched_from_who_was_written_to),
        TEST(only_the_reading_of_revoke_is_a_proof),
        TEST(a_closed_master_is_the_last_holder),
        TEST(what_no_acker_has_and_nobody_gives_is_left_behind),
        TEST(who_has_forgotten_can_give_what_it_executed),
        TEST(a_restarted_one_executes_its_relay_log_and_is_asked_again),
        TEST(no_loss_is_accepted_while_a_relay_log_is_executed),
        TEST(an_operator_can_give_up_a_closed_master_that_has_gone_apart),
        TEST(a_reign_row_with_the_number_of_the_masters_tail_is_apart),
        TEST(one_plan_waits_for_a_long_relay_log),
        TEST(the_acker_of_a_silent_master_is_stopped_when_its_agent_rejects),
        TEST(an_agent_is_awaited_for_100_ms),
        TEST(a_far_replica_is_awaited_only_when_it_has_more),
        TEST(no_agent_is_awaited_where_it_would_not_help),
        TEST(a_candidate_that_has_executed_all_takes_the_short_cut),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
