/* The command line as text: each command has its help, each example is accepted, other spellings are understood.
 *
 * These sources are no part of libregent.a, so they are compiled into this test. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <wordexp.h>

#include <cmocka.h>

#include "cmd/regent/line/guess.c"
#include "cmd/regent/line/parse.c"
#include "cmd/regent/line/table.c"
#include "cmd/regent/outcome.c"

/* The command that a shell would run for this line. */
static const struct command *parse(const char *line)
{
    struct cli cli = {0};
    wordexp_t words;
    assert_int_equal(wordexp(line, &words, WRDE_NOCMD), 0);
    optind = 0; /* Makes getopt() forget the last line. */
    (void)getopt(1, words.we_wordv, "+");
    if (parse_line(&cli, (int)words.we_wordc, words.we_wordv) != CLIENT_OK) fail_msg("%s: %s", line, outcome_cause());
    wordfree(&words);
    return cli.command;
}

static void each_example_is_accepted(void **state)
{
    (void)state;
    for (const struct command *c = commands; c < commands + commands_n; c++) {
        char line[80];
        struct text t = TEXT_ON(line);
        if (c->args == NULL) continue;
        text_add(&t, "  ");
        add_example(&t, c);
        if (t.cut) fail_msg("the example of `%s` is wider than a screen", c->words);
        assert_ptr_equal(parse(line), c);
    }
}

static void each_command_is_in_one_group(void **state)
{
    (void)state;
    for (const struct command *c = commands; c < commands + commands_n; c++) {
        unsigned n = 0;
        for (unsigned i = 0; i < command_groups_n; i++) n += is_in_group(c, &command_groups[i]);
        if (is_listed(c) && n != 1) fail_msg("`%s` is in %u groups", c->words, n);
    }
}

static void each_option_has_a_text(void **state)
{
    (void)state;
    for (const struct command *c = commands; c < commands + commands_n; c++) {
        for (enum param o = 0; o < PARAMS_N; o++)
            if (takes_option(c, o) && option_text(c, o) == NULL) fail_msg("`%s` --%s", c->words, params[o].name);
        for (size_t i = 0; i < ARRAY_LEN(c->texts) && c->texts[i].text != NULL; i++)
            if (!command_has(c, c->texts[i].param)) fail_msg("`%s` explains what it does not take", c->words);
    }
    assert_string_not_equal(option_text(command_named("server rejoin"), P_DISCARD),
                            option_text(command_named("server rebuild"), P_DISCARD));
}

static void other_spellings_are_understood(void **state)
{
    (void)state;
    assert_string_equal(parse("regent server enroll shop db5")->words, "server register");
    assert_string_equal(parse("regent alarms")->words, "alarm list");
    assert_string_equal(parse("regent managers")->words, "member list");
    assert_string_equal(parse("regent plans shop")->words, "plan list");
    assert_string_equal(parse("regent manager promote m4")->words, "member promote");
    assert_string_equal(parse("regent verify show shop")->words, "verification show");
    assert_string_equal(parse("regent verify show")->words, "verify");
    assert_string_equal(parse("regent ack shop")->new_words, "brake release");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_example_is_accepted),
        cmocka_unit_test(each_command_is_in_one_group),
        cmocka_unit_test(each_option_has_a_text),
        cmocka_unit_test(other_spellings_are_understood),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
