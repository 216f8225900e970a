/* The files of the dashboard (web/dist), which are part of the program. They hold no data, so they need no login. */
#ifndef REGENT_MANAGER_HTTP_PAGES_H
#define REGENT_MANAGER_HTTP_PAGES_H

#include "manager/http/http.h"

enum { PAGES_N = 5 };

/* Each file is compressed when it is first asked for. All zero at the start. */
struct pages {
    struct {
        unsigned char *data;
        size_t size;
    } packed[PAGES_N];
};

/* Answers a request for one of the files. False: it is for something else. */
bool pages_answer(struct pages *pages, struct http *http, const struct http_request *request);
/* Releases what was compressed. */
void pages_fini(struct pages *pages);

#endif
