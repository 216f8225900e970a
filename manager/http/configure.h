/* `configure` in the API: from the text of an answers file to the deployment package. It needs no leader. */
#ifndef REGENT_MANAGER_HTTP_CONFIGURE_H
#define REGENT_MANAGER_HTTP_CONFIGURE_H

#include "manager/http/http.h"

/* Answers with the package, or with the first mistake of the answers and its line. */
void configure_answer(struct http *http, const char *file);

#endif
