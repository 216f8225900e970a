/* Writes and reads the request for an acknowledgement in the name of an acker. PURE. One line per field. The password
 * is the last field, since it may contain any character. */
#include "mysql/acknowledge.h"

#include <string.h>

static const char head[] = "ACKNOWLEDGE", staying[] = " AND STAY";

void acknowledge_write(const struct acknowledge *a, struct text *to)
{
    text_add(to, head);
    if (a->stays) text_add(to, staying);
    else if (a->replicas_n > 0) text_addf(to, " %u", (unsigned)a->replicas_n);
    text_addf(to, "\n%s\n%u\n%s\n%s", a->log, (unsigned)a->pos, a->user, a->password);
}

/* Copies the line at '*at' and moves '*at' behind it. */
static bool take_line(const char **at, char *to, size_t size)
{
    const char *end = strchr(*at, '\n');
    if (end == NULL || (size_t)(end - *at) >= size) return false;
    memcpy(to, *at, (size_t)(end - *at));
    to[end - *at] = '\0';
    *at = end + 1;
    return true;
}

bool acknowledge_read(const char *text, struct acknowledge *a)
{
    char number[24];
    uint64_t pos, replicas_n = 0;
    const char *at = text + sizeof(head) - 1;
    if (strncmp(text, head, sizeof(head) - 1) != 0) return false;
    if (!take_line(&at, number, sizeof(number))) return false;
    a->stays = text_equal(number, staying);
    bool has_count = number[0] != '\0' && !a->stays;
    if (has_count && (!text_to_u64(number + 1, &replicas_n) || replicas_n > FSM_SERVERS_MAX)) return false;
    a->replicas_n = (uint32_t)replicas_n;
    bool is_whole = take_line(&at, a->log, sizeof(a->log)) && take_line(&at, number, sizeof(number)) &&
                    take_line(&at, a->user, sizeof(a->user)) && TEXT_COPY(a->password, at);
    if (!is_whole || !text_to_u64(number, &pos) || pos > UINT32_MAX) return false;
    a->pos = (uint32_t)pos;
    return true;
}
