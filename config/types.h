/* Types of values in our configuration files, and checks for all kinds of file. Private to config/ and
 * deploy/configure/. */
#ifndef REGENT_CONFIG_TYPES_H
#define REGENT_CONFIG_TYPES_H

#include "lib/base/err.h"
#include "lib/yaml/schema.h"
#include "lib/yaml/yaml.h"

/* The values that a key may have. */
#define DURATION(least_ms, most_ms) ((struct schema_type){SCHEMA_DURATION, .min_ms = (least_ms), .max_ms = (most_ms)})
#define SECONDS(least, most) ((struct schema_type){SCHEMA_SECONDS, .min = (least), .max = (most)})
#define CHOICES(of_kind, ...)                                                                                         \
    ((struct schema_type){of_kind, .choices = (const char *const[]){__VA_ARGS__},                                     \
                          .choices_n = sizeof((const char *[]){__VA_ARGS__}) / sizeof(const char *)})
#define EITHER(no, yes) CHOICES(SCHEMA_EITHER, no, yes)
#define ONE_OF(LIST) CHOICES(SCHEMA_ENUM, LIST(FSM_ENUM_TEXT))
#define ADDRESS(usual_port)                                                                                           \
    ((struct schema_type){SCHEMA_TEXT, .check = config_address_is_right, .normalise = config_add_port,                \
                          .port = (usual_port),                                                                       \
                          .expected = "host:port, like 10.0.0.1:" #usual_port " or \"[::1]:" #usual_port "\", or "    \
                                      "only the host"})

/* True for host:port. */
bool config_address_is_right(const char *address);
/* Completes a host by the port of 'type'. */
void config_add_port(const struct schema_type *type, const char *typed, struct text *to);

extern const struct schema_alias config_role_aliases[];
extern const struct schema_type config_type_name;
extern const struct schema_type config_type_path;
extern const struct schema_type config_type_socket;
extern const struct schema_type config_type_bool;
extern const struct schema_type config_type_log_level;
extern const struct schema_type config_type_probe, config_type_timeout;
extern const struct schema_type config_type_store, config_type_vip, config_type_interface;
extern const struct schema_key config_member_keys[2]; /* Of an entry of the list "group". */

extern const struct schema config_manager_schema, config_agent_schema, config_cluster_schema, config_channels_schema;

/* The parts of regentd.yaml that have files of their own: hooks.c and http.c. */
struct config;
extern const struct schema_list config_hook_list;
int config_check_hooks(const struct config *config, const struct yaml_file *file, struct err *e) MUST_CHECK;
int config_check_http(const struct config *config, const struct yaml_file *file, struct err *e) MUST_CHECK;

/* True when both name the same host and port as far as the text shows (no resolver is asked). Both are valid. */
bool config_address_equal(const char *a, const char *b);

/* True for 127.0.0.0/8, ::1 and "localhost". 'address' is right. */
bool config_address_is_loopback(const char *address);
/* True when both addresses spell their host alike. Not on loopback, where each port stands for a host of its own. */
bool config_share_host(const char *a, const char *b);

/* Refuses two entries of the list with equal "name" or, if they have one, "address".
 * Returns 0 or -EINVAL with 'e' set. */
int config_check_unique(const struct yaml_file *file, const struct schema_list *list, struct err *e) MUST_CHECK;

/* The line of 'key' below 'section' ("" or NULL: root); that of the section, of the root when it is not in the file. */
unsigned config_line_of(const struct yaml_file *file, const char *section, const char *key);

#endif
