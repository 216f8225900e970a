/* regent-sim: runs the simulator (tests/sim/) over seeds. See tests/sim/README.md.
 *
 * The first line has seed and build, the last "sim: N seeds, N simulated seconds, N failovers, N faults, N violations".
 * With a scenario that expects something, the last line says whether it came.
 * A seed that fails runs again with its trace. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/text.h"
#include "lib/options.h"
#include "sim_build.h"
#include "tests/sim/mutant.h"
#include "tests/sim/play.h"
#include "tests/sim/run.h"

static const char usage[] =
    "regent-sim [--seed N] [--seeds N] [--from N] [--jobs N] [--trace] [--minimise] [--mutant NAME] [--hours H]\n"
    "           [--play FILE] [--line TEXT]\n"
    "\n"
    "  --seed N       this one seed\n"
    "  --seeds N      so many seeds (default 1) from --from N (default 1)\n"
    "  --jobs N       processes (default: one a core)\n"
    "  --trace        one line an event, a column a node\n"
    "  --minimise     print each failing seed as a scenario, without the faults and nodes that it does not need\n"
    "  --play FILE    this scenario, from its own seed on; with a line \"expect\" until one of 100 does that\n"
    "  --line TEXT    one more line of the scenario; seeds draw what it leaves open\n"
    "  --until S      end each run S seconds after its faults have begun\n"
    "  --mutant NAME  with this rule broken (a build with MUTANTS=1); --mutants lists them\n"
    "  --hours H      seeds until the time is up; or --minutes M\n"
    "  --clusters N   at most N clusters (default 4); 0: managers alone\n"
    "  --flavour F    all clusters are mariadb, or mysql (default: the seed draws it for each)\n"
    "  --ackers K     commits on MySQL wait for K ackers (default: drawn; with --flavour: 1)\n"
    "  --no-plots     no faults at moments chosen against a rule (--plots: with them, as ever)\n"
    "  --foreign      each server has a channel from outside; to change, drop or halt it is a crash\n"
    "  --agents       each server has an agent, which restarts and rebuilds it\n"
    "  --leases       the same, and each master has a lease\n"
    "  --ring         two or three clusters replicate in a ring\n"
    "  --sites        a primary site with one or two standby sites\n"
    "  --mixed        each seed draws its topology, whether it has agents or leases, and whether all heals;\n"
    "                 even seeds have MariaDB, odd ones MySQL\n"
    "  --quiet        no traces of failing seeds\n"
    "  --heal-all     all managers and servers heal, not only a random core of them\n"
    "  --no-live      safety only: not L1, L2 and L3 after the healing (--live: with them, as ever)\n"
    "  --marks        how many seeds reached each mark, and which ones soonest (a build with MUTANTS=1)\n"
    "  --first        end at the first seed that fails\n"
    "\n"
    "exit: 0 ok, 1 safety, 2 usage, 3 liveness, 4 crash, 5 what the scenario expects did not come\n";

#define VALUE(name) {name, required_argument, NULL, OPTIONS_FIRST}
#define FLAG(name) {name, no_argument, NULL, OPTIONS_FIRST}
static const struct option known[] = {
    VALUE("seed"), VALUE("seeds"), VALUE("from"), VALUE("jobs"), VALUE("hours"), VALUE("minutes"), VALUE("clusters"),
    VALUE("pretend"), VALUE("ackers"), VALUE("until"), VALUE("play"), VALUE("line"), VALUE("mutant"), VALUE("flavour"),
    FLAG("trace"), FLAG("minimise"), FLAG("quiet"), FLAG("heal-all"), FLAG("live"), FLAG("no-live"), FLAG("marks"),
    FLAG("first"), FLAG("foreign"), FLAG("agents"), FLAG("leases"), FLAG("mixed"), FLAG("plots"), FLAG("no-plots"),
    FLAG("ring"), FLAG("sites"), FLAG("mutants"), FLAG("help"), {0}};

static int fail_usage(const char *what, const char *value)
{
    fprintf(stderr, "regent-sim: %s %s\nSee `regent-sim --help`.\n", what, value);
    return RUN_USAGE;
}

static int fail_number(const char *name, const char *value)
{
    char what[80];
    (void)snprintf(what, sizeof(what), "not a number for --%s, or none in its range:", name);
    return fail_usage(what, value);
}

static bool has_from;

static bool set_number(struct run_options *o, const char *name, const char *value)
{
    uint64_t n = 0;
    if (text_equal(name, "hours") || text_equal(name, "minutes")) {
        char *end;
        o->hours = strtod(value, &end) / (text_equal(name, "minutes") ? 60 : 1);
        return *end == '\0' && o->hours > 0;
    }
    if (!text_to_u64(value, &n)) return false;
    has_from |= text_equal(name, "seed") || text_equal(name, "from");
    if (text_equal(name, "until")) o->world.until_us = n < INT32_MAX ? (int64_t)n * SIM_S : 0;
    if (text_equal(name, "seed")) {
        o->from = n;
        o->seeds = 1;
    }
    if (text_equal(name, "seeds")) {
        o->seeds = n;
        return n > 0;
    }
    if (text_equal(name, "from")) o->from = n;
    if (text_equal(name, "jobs")) o->jobs = n > RUN_JOBS_MAX ? RUN_JOBS_MAX : (unsigned)n;
    if (text_equal(name, "pretend")) { /* Not for users: tests of the exit codes. */
        o->world.pretended = (int)n;
        return n == WORLD_SAFETY || n == WORLD_LIVENESS || n == WORLD_CRASH;
    }
    if (text_equal(name, "ackers")) {
        o->world.acks_n = (unsigned)n;
        return n >= 1 && n <= CLUSTER_SERVERS_MAX - 2;
    }
    if (text_equal(name, "clusters")) o->world.sites_max = n > CLUSTERS_MAX ? CLUSTERS_MAX : (unsigned)n;
    return o->jobs > 0;
}

static bool set_flavour(struct run_options *o, const char *name)
{
    o->world.has_flavour = true;
    o->world.flavour = text_equal(name, fsm_flavour_name(FLAVOUR_MYSQL)) ? FLAVOUR_MYSQL : FLAVOUR_MARIADB;
    return text_equal(name, fsm_flavour_name(o->world.flavour));
}

static int take_value(struct run_options *o, const char *name, const char *value)
{
    if (text_equal(name, "play")) return scenario_read(o->scenario, value) ? 0 : RUN_USAGE;
    if (text_equal(name, "line"))
        return scenario_take(o->scenario, value) ? 0 : fail_usage("not a line of a scenario:", value);
    if (text_equal(name, "mutant")) {
        o->mutant = value;
        return mutant_exists(value) ? 0 : fail_usage("no such mutant here:", value);
    }
    if (text_equal(name, "flavour")) return set_flavour(o, value) ? 0 : fail_usage("no such flavour:", value);
    return set_number(o, name, value) ? 0 : fail_number(name, value);
}

/* Returns 0, or RUN_USAGE. */
static int take_option(struct run_options *o, const char *name, const char *value)
{
    if (text_equal(name, "trace")) o->is_traced = true;
    else if (text_equal(name, "minimise")) o->is_minimised = true;
    else if (text_equal(name, "quiet")) o->is_quiet = true;
    else if (text_equal(name, "heal-all")) o->world.heals_all = true;
    else if (text_equal(name, "live")) o->world.checks_live = true;
    else if (text_equal(name, "no-live")) o->world.checks_live = false;
    else if (text_equal(name, "marks")) o->lists_marks = true;
    else if (text_equal(name, "first")) o->is_first = true;
    else if (text_equal(name, "foreign")) o->world.has_foreign = true;
    else if (text_equal(name, "agents")) o->world.has_agents = true;
    else if (text_equal(name, "leases")) o->world.has_agents = o->world.has_leases = true;
    else if (text_equal(name, "ring")) o->world.topology = TOPOLOGY_RING;
    else if (text_equal(name, "sites")) o->world.topology = TOPOLOGY_SITES;
    else if (text_equal(name, "mixed")) o->world.is_mixed = true;
    else if (text_equal(name, "plots")) o->world.has_plots = true;
    else if (text_equal(name, "no-plots")) o->world.has_plots = false;
    else return take_value(o, name, value);
    return 0;
}

int main(int argc, char **argv)
{
    static struct scenario scenario;
    struct run_options o = {.from = 1, .scenario = &scenario};
    o.world = (struct world_options){.sites_max = CLUSTERS_MAX, .has_plots = true, .checks_live = true};
    long cores = sysconf(_SC_NPROCESSORS_ONLN);
    o.jobs = cores > 0 && cores <= RUN_JOBS_MAX ? (unsigned)cores : 1;
    struct options line = {.argc = argc, .argv = argv, .known = known};
    for (int found; (found = options_next(&line, NULL)) != OPTIONS_END;) {
        if (found == OPTIONS_NO_VALUE) return fail_usage("its value is missing:", line.word);
        if (found != OPTIONS_FIRST) return fail_usage("unknown option", line.word);
        const char *name = known[line.index].name;
        if (text_equal(name, "help")) {
            fputs(usage, stdout);
            return 0;
        }
        if (text_equal(name, "mutants")) {
            mutant_list(stdout);
            return 0;
        }
        int code = take_option(&o, name, line.value);
        if (code != 0) return code;
    }
    const struct line *world = scenario_find(&scenario, "world"), *expect = scenario_find(&scenario, "expect");
    if (!has_from && world && line_has(world, "seed") && !text_to_u64(line_get(world, "seed").text, &o.from))
        line_refuse(world, "seed", "a number");
    if (o.seeds == 0) o.seeds = expect ? PLAY_SEEDS : 1;
    if (o.is_traced) o.jobs = 1;
    printf("regent-sim %s: seed %llu", REGENT_VERSION, (unsigned long long)o.from);
    if (o.seeds > 1) printf(" to %llu", (unsigned long long)(o.from + o.seeds - 1));
    printf(", build %s%s%s\n", REGENT_BUILD, o.mutant ? ", mutant " : "", o.mutant ? o.mutant : "");
    return expect ? play(&o, expect) : run_seeds(&o);
}
