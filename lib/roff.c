/* Text for manual pages. See roff.h. */
#include "lib/roff.h"

void roff_text(FILE *out, const char *s)
{
    bool quoted = false;
    if (*s == '.' || *s == '\'') fputs("\\&", out);
    for (; *s != '\0'; s++) {
        if (*s == '-') fputs("\\-", out);
        else if (*s == '\\') fputs("\\e", out);
        else if (*s == '`') fputs((quoted = !quoted) ? "\\(oq" : "\\(cq", out);
        else fputc(*s, out);
    }
}
