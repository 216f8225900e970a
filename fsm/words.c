/* Identifiers in an operator's words: see the header. PURE. */
#include "fsm/words.h"

#include <string.h>

#include "lib/base/text.h"

static const struct step_words {
    const char *plan, *step, *doing;
    const char *done; /* NULL: the plan ends with this step. */
} steps[] = {
    {"failover", "revoke", "fencing the old master", "replication is stopped"},
    {"failover", "apply", "applying the relay log", "the new master has applied its relay log"},
    {"failover", "catch_up", "fetching missing transactions", "the new master has fetched all that it could"},
    {"failover", "promote", "promoting the new master", "the new master is promoted, and still read-only"},
    {"failover", "establish", "setting up the new master", "the new master has committed a test write"},
    {"failover", "open", "making the new master writable", "writes are accepted again"},
    {"failover", "repoint", "repointing the replicas", NULL},
    {"switchover", "verify", "checking lag, locks and long transactions", "no lag or lock is in the way"},
    {"switchover", "prepare", "preparing both servers", "both servers are prepared"},
    {"switchover", "hold", "holding new connections at the proxies", "the proxies had time to hold new connections"},
    {"switchover", "freeze", "stopping writes on the old master", "writes are stopped on the old master"},
    {"switchover", "promote", "promoting the new master", "the new master is promoted, and still read-only"},
    {"switchover", "open", "making the new master writable", "writes are accepted again"},
    {"switchover", "repoint", "repointing the replicas", "the replicas are repointed"},
    {"switchover", "undo", "undoing the switchover", "the first attempt is undone"},
    {"site_switchover", "verify", "checking locks and long transactions", "no lock is in the way"},
    {"site_switchover", "prepare", "checking the lag of the standby site", "the standby site is close behind"},
    {"site_switchover", "hold", "holding new connections at the proxies", "the proxies had time to hold them"},
    {"site_switchover", "freeze", "stopping writes on the old primary site", "the standby site has all writes"},
    {"site_switchover", "promote", "changing the primary site", "the primary site has changed"},
    {"site_switchover", "open", "making the new primary site writable", "writes are accepted again"},
    {"site_switchover", "undo", "undoing the site switchover", "the first attempt is undone"},
    {"site_failover", "revoke", "fencing the old primary site", "the old primary site takes no writes"},
    {"site_failover", "catch_up", "applying what the standby sites have received", "the primary site has changed"},
    {"site_failover", "open", "making the new primary site writable", NULL},
    {"adopt", "revoke", "fencing the old master", "the promotion is accepted"},
    {"adopt", "repoint", "dropping the new master's old channel", NULL},
    {"reopen", "revoke", "comparing the master with its replicas", "the master is compared with its replicas"},
    {"reopen", "promote", "restoring the master's settings", "the master's settings are restored"},
    {"reopen", "establish", "committing a test write", "the master has committed a test write"},
    {"reopen", "open", "making the master writable", NULL},
    {"enrol", "prepare", "creating Regent's tables", "Regent's tables are created"},
    {"enrol", "verify", "checking semi-sync", NULL},
    {"admit", "prepare", "creating Regent's tables", NULL},
    {"enlist", "prepare", "writing to Regent's tables", NULL},
    {"close", "shut", "making the server read-only", NULL},
    {"follow", "repoint", "reconnecting the replica", NULL},
    {"halt", "revoke", "stopping the IO thread", NULL},
    {"tune", "prepare", "correcting a setting", NULL},
    {"account", "prepare", "preparing the replica's account", "the replica's account is ready"},
    {"account", "repoint", "reconnecting the replica", NULL},
    {"shape", "revoke", "stopping the IO thread", "the IO thread is stopped"},
    {"shape", "repoint", "repointing the replica", NULL},
    {"degrade", "open", "switching semi-sync off on the master", NULL},
    {"protect", "establish", "switching semi-sync on", NULL},
    {"count", "establish", "changing the number of acknowledgements", NULL},
    {"attach", "prepare", "checking the replica", "the replica is ready"},
    {"attach", "establish", "switching semi-sync on for the replica", NULL},
    {"detach", "revoke", "switching semi-sync off for the replica", "the replica no longer acknowledges commits"},
    {"detach", "catch_up", "waiting for the other semi-sync replicas", NULL},
    {"rejoin", "prepare", "looking for unreplicated transactions", "its binary log is checked"},
    {"rejoin", "apply", "undoing unreplicated transactions", "its unreplicated transactions are undone"},
    {"rejoin", "repoint", "starting replication", NULL},
    {"neutralise", "prepare", "examining errant transactions", "the errant transactions are examined"},
    {"neutralise", "apply", "neutralising errant transactions", "the errant transactions are neutralised"},
    {"neutralise", "catch_up", "neutralising errant transactions", NULL},
    {"link", "revoke", "stopping the channel", "the channel is ready for its new source"},
    {"link", "repoint", "connecting the channel", NULL},
    {"route", "revoke", "stopping the channel", "the channel is ready for its new source"},
    {"route", "repoint", "connecting the channel", NULL},
    {"discard", "shut", "making the master read-only", "the master is read-only"},
    {"discard", "prepare", "saving unsent transactions", "the unsent transactions are saved"},
    {"discard", "catch_up", "waiting for the replicas", "the replicas are ready"},
    {"discard", "apply", "undoing unsent transactions", "the unsent transactions are undone"},
    {"discard", "repoint", "reconnecting the replicas", NULL},
};

struct meaning {
    const char *name, *words;
};

static const struct meaning causes[] = {
    {"operator", ""},
    {"rolling-restart", "a rolling restart"},
    {"ok", ""},
    {"not-enrolled", ""},
    {"new-server", ""},
    {"policy-discard", ""},
    {"forked", ""},

    /* The master. */
    {"gone", "the master's process is gone"},
    {"silent", "the master does not answer"},
    {"unusable", "the master cannot commit"},
    {"restarted", "the master is back, but read-only"},
    {"blocked", "commits wait for an acknowledgement"},
    {"promoted-by-hand", "a server was promoted by hand"},
    {"restarted-in-maintenance", "it was restarted in maintenance"},
    {"open-successor", "an earlier failover did not finish"},
    {"switch-back", "the new master could not be made writable"},
    {"master-returns", "it is back"},
    {"open-stranger", "it is writable, but not the master"},
    {"open-unacknowledged", "it is writable, but not the master, and has commits that no replica has acknowledged"},
    {"events-run", "it runs scheduled events, but is not the master"},

    /* Semi-sync. */
    {"acker-detached", "semi-sync is not active on it"},
    {"acker-joins", "another semi-sync replica is needed"},
    {"acker-lost", "it does not answer"},
    {"acker-ready", "the replica has caught up"},
    {"acker-stopped", "it was stopped by hand"},
    {"acker-surplus", "it is no longer needed for semi-sync"},
    {"acker-unlisted", "it has semi-sync on, and should not"},
    {"ackers-lost", "too few semi-sync replicas are left"},
    {"ackers-ready", "more semi-sync replicas are ready"},
    {"acknowledgement-lost", "its acknowledgement did not reach the master"},
    {"count-changed", "the setting was changed on the master"},
    {"fewer-declared", "the cluster file asks for fewer"},
    {"backup-broken", "replication is broken on the backup master"},
    {"backup-in-doubt", "the data of the backup master is in doubt"},
    {"backup-leaves", "the backup master is taken out of service"},
    {"backup-lost", "the backup master is not available"},
    {"backup-returns", "the preferred backup master is available"},
    {"backup-stopped", "the backup master was stopped by hand"},
    {"backup-version", "its version fits the master better"},
    {"backup-zone", "it is outside the master's zone"},

    /* Replicas. */
    {"applier-halted", "a temporary error stopped its SQL thread"},
    {"applier-started", "its SQL thread runs again"},
    {"applier-stopped", "its SQL thread is stopped"},
    {"fence-lost", "Regent's table is missing, which is normal after a rebuild"},
    {"maintenance-over", "its maintenance is over"},
    {"not-comparable", "it may have lost rows, and cannot be compared"},
    {"other-source", "the cluster file asks for that source"},
    {"binlog-torn", "a crash may have torn a binary log of its source"},
    {"receiver-gave-up", "its IO thread gave up reconnecting"},
    {"replica-ahead", "it has transactions of the old master that the new one lacks"},
    {"replica-is-source", "it still has the semi-sync settings of a master"},
    {"replica-left", "an earlier plan left it disconnected"},
    {"replica-locked-out", "the master refused its replication account"},
    {"replica-passed-over", "it missed a change of the master"},
    {"replica-restarted", "it was restarted"},
    {"new-password", "its password has changed"},
    {"shared-account", "it uses the shared account"},
    {"source-moved", "its source has another address"},
    {"backup-refused", "the backup master refused it, perhaps for purged binary logs"},
    {"replica-was-ahead", "it was ahead of the new head, which has caught up"},
    {"source-refused", "its source refused it, perhaps for another replica with the same server_uuid"},
    {"errant-transactions", ""},
    {"errant-and-left", ""},
    {"errant-and-stopped", ""},
    {"no-master-errant", "a failover needs this replica"},
    {"no-master-errant-and-left", "a failover needs this replica"},
    {"no-master-errant-and-stopped", "a failover needs this replica"},

    /* Settings. */
    {"binlog-failed", "its binary log is off after an error"},
    {"channel-changed", "its replication settings were changed"},
    {"long-net-timeout", "its replication timeout is too long"},
    {"old-channel", "it still has its channel as a replica"},
    {"procedures-missing", "a stored procedure of Regent is missing"},
    {"semi-sync-changed", "its semi-sync settings were changed"},
    {"head-writable", "the head of a standby site is writable"},
    {"restored", "it has the restored data"},
    {"site-primary", "it has caught up"},
    {"super-read-only-off", "super_read_only is off"},

    /* Channels and rings. */
    {"back-in-ring", "the cluster is back in its ring"},
    {"stays-closed", "it has to catch up with another cluster"},
    {"returns", "the cluster returns to its ring"},
    {"catch-up", "it lacks updates of a lost cluster"},
    {"caught-up", "it has all updates of the lost cluster"},
    {"channel-removed", "the channel is removed"},
    {"detour", "its usual source is out of the ring"},
    {"echo", "its source has logged its own NDB epochs twice"},
    {"echoes-passed", "it has passed the NDB epochs that its source has logged twice"},
    {"overlap-passed", "it has passed the updates that it got on its detour"},
    {"node-leaves", "one of its SQL nodes goes into maintenance, or is removed"},
    {"gap", "the binary log of its source has a gap"},
    {"pass-gap", "it continues behind a gap in its source's binary log"},
    {"old-primary", "a site failover has replaced its site"},
    {"site-stops-waiting", "the transactions that the new primary site waits for are given up"},
    {"leftover-link", "no declared channel uses it"},
    {"leftover-links", "no declared channel uses them"},
    {"link-changed", "it was pointed at another source"},
    {"link-failed", "its IO thread has an error"},
    {"receiver-failed", "its IO thread has an error"},
    {"source-lags", "its usual source lags"},
    {"source-silent", "its usual source sends nothing"},
    {"source-refuses", "its source refuses it, and may lack the binary log that it needs"},
    {"link-missing", "it is not set up on this server"},
    {"link-stopped", "it is stopped"},
    {"no-link", "it is not set up"},
    {"no-route", "its updates must take another route"},
    {"no-source", "it has no source now"},
    {"retry", "the last attempt did not finish"},
    {"route-changed", "its route has changed"},
    {"sink-detached", "the receiving SQL node has lost its data nodes"},
    {"sink-gone", "the receiving SQL node does not answer"},
    {"sink-restarted", "the receiving SQL node was restarted"},
    {"source-changed", "it has a new source"},
    {"source-down", "its source is down"},
    {"source-lost", "its source cluster is lost"},
    {"new-sql-node", "it is a new SQL node"},
    {"no-epoch-logged", "its binary log file has no NDB epoch yet"},
    {"no-position-downstream", "another cluster has no position for it yet"},
    {"statement-logged", "its binary log ends with a statement"},
};

static const struct meaning fences[] = {
    {"acks-revoked", "old master fenced, no replica acknowledges its commits"},
    {"closed", "old master fenced, it is read-only or not running"},
    {"lease", "old master fenced, its lease has run out"},
    {"device", "old master fenced, its host is powered off"},
    {"not-needed", "no fence is needed in a standby site"},
    {"unfenced", "old master NOT fenced, as allow_unfenced permits"},
    {"none", "old master NOT known to be fenced"},
};

static const struct meaning verbs[] = {
    {"enrol", "creating Regent's tables"},
    {"revoke", "stopping the IO thread"},
    {"apply", "applying the relay log"},
    {"catch_up", "fetching missing transactions"},
    {"promote", "applying the settings of a master"},
    {"follow", "repointing replication"},
    {"attached", "waiting for semi-sync replicas"},
    {"reign_row", "committing a test write"},
    {"open", "switching read_only off"},
    {"acknowledge", "releasing waiting commits"},
    {"protect", "switching semi-sync on"},
    {"count", "setting the number of acknowledgements"},
    {"tune", "correcting a setting"},
    {"clear", "dropping the old replication channel"},
    {"close", "ending sessions and switching read_only on"},
    {"detach", "switching semi-sync off"},
    {"lock_out", "locking a replication account"},
    {"unlock", "unlocking a replication account"},
    {"salvage", "recovering the relay log"},
    {"inspect", "looking for long transactions and locks"},
    {"rotate", "rotating the binary log"},
    {"drain", "waiting for replication"},
    {"grace", "waiting for running transactions"},
    {"settle", "waiting for new sessions to end"},
    {"freeze", "stopping writes"},
    {"thaw", "allowing writes again"},
    {"evict", "ending client sessions"},
    {"release", "releasing the write lock"},
    {"fetch_tail", "reading unreplicated transactions"},
    {"undo", "undoing unreplicated transactions"},
    {"rejoin", "starting replication"},
    {"judge_own", "reading errant transactions"},
    {"forget_own", "resetting the binary log"},
    {"commit_empty", "committing empty transactions"},
    {"cut", "stopping the channel"},
    {"link", "connecting the channel"},
    {"unlink", "dropping the channel"},
    {"enlist", "writing to Regent's tables"},
    {"unroute", "dropping the channel"},
    {"route", "connecting the channel"},
    {"power_off", "cutting the power"},
};

static const struct meaning job_steps[] = {
    {"run", "running"},
    {"discard", "deleting the old data"},
    {"copy", "copying the data"},
    {"swap", "starting on the copy"},
    {"follow", "starting replication"},
    {"clean", "cleaning up"},
};

static const struct meaning roles[] = {
    {"backup", "backup master"},
    {"standby", "non-voter"},
};

static const struct step_words *find_step(const char *plan, const char *step)
{
    for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
        if (text_equal(steps[i].plan, plan) && text_equal(steps[i].step, step)) return &steps[i];
    }
    return NULL;
}

const char *words_doing(const char *plan, const char *step)
{
    const struct step_words *found = find_step(plan, step);

    return found != NULL ? found->doing : step;
}

const char *words_done(const char *plan, const char *step)
{
    const struct step_words *found = find_step(plan, step);

    return found != NULL && found->done != NULL ? found->done : step;
}

static const char *find(const struct meaning *table, size_t n, const char *name)
{
    for (size_t i = 0; i < n; i++) {
        if (text_equal(table[i].name, name)) return table[i].words;
    }
    return name;
}

const char *words_cause(const char *verdict)
{
    return find(causes, ARRAY_LEN(causes), verdict);
}

const char *words_fence(const char *fence)
{
    return find(fences, ARRAY_LEN(fences), fence);
}

const char *words_verb(const char *verb)
{
    return find(verbs, ARRAY_LEN(verbs), verb);
}

const char *words_job_step(const char *step)
{
    return find(job_steps, ARRAY_LEN(job_steps), step);
}

const char *words_role(const char *role)
{
    return find(roles, ARRAY_LEN(roles), role);
}

/* NULL: 'text' does not begin so. */
static const char *after(const char *prefix, const char *text)
{
    return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : NULL;
}

static void add_certificate(struct text *t, const char *name)
{
    int len = (int)strcspn(name, " ");
    const char *login = after(" login:", name + len);
    if (login != NULL) text_addf(t, "%s (certificate %.*s)", login, len, name);
    else text_addf(t, "certificate %s", name);
}

const char *words_by(const char *by, char buffer[WORDS_BY_SIZE])
{
    struct text t = text_on(buffer, WORDS_BY_SIZE);
    const char *user = after("api:", by), *certificate = after("certificate:", by), *login = after("login:", by);
    if (user != NULL) text_addf(&t, "%s (API)", user);
    else if (certificate != NULL) add_certificate(&t, certificate);
    else if (login != NULL) text_add(&t, text_equal(login, "?") ? "an operator" : login);
    else text_add(&t, by);
    return buffer;
}
