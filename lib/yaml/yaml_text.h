/* The text of a YAML file: corrects what libyaml refuses without need, and explains errors that it explains badly. */
#ifndef REGENT_YAML_TEXT_H
#define REGENT_YAML_TEXT_H

#include "lib/base/err.h"

/* Blanks out, in place, bytes without meaning that libyaml refuses: tabs on lines that are empty or hold a comment, and
 * control characters and bytes of another encoding in comments. -EINVAL, with "PATH:LINE: ...", for such bytes
 * elsewhere. */
int yaml_text_clean(const char *path, char *text, struct err *e) MUST_CHECK;

/* libyaml noticed at line 'line' (from 1) that a key or value cannot be there. Often the line with the mistake is the
 * one before: it became text that continues. Sets 'e' to that line and its error; false: there is none. */
bool yaml_text_explain(const char *path, const char *text, unsigned line, struct err *e);

/* Whether 's' is "key:value", without the blank that makes a key of it. */
bool yaml_text_is_glued(const char *s);

#endif
