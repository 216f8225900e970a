/* The keys of a cluster file, beside its lists; those of a server are in server_settings.h. Included once for each use,
 * with these two macros defined:
 *
 *   SETTING(C type, member, field, since, section, key, values, default)
 *     A member of struct fsm_cluster and of struct fsm_cluster_spec: a bool, a uint32_t, an FSM_ENUM or a char array.
 *     field    its number in commands, snapshots and requests (proto/settings.awk); new ones count from 200.
 *              0: each of these has a number of its own for it, and lists it.
 *     since    the format version that a value other than zero needs. So zero must mean what older versions do.
 *     values   DURATION(), EITHER(), ONE_OF(), or another struct schema_type of config/.
 *     default  as a file would have it; "": zero; NULL: the key is required.
 *   SETTING_PART(member, section, key, values, default)
 *     The same for a part of a struct, which has its own fields.
 *
 * The keys of one section stand together, those without a section first. */

SETTING(char[FSM_NAME_SIZE], name, 0, 1, "", "cluster", config_type_name, NULL)
SETTING(enum fsm_flavour, flavour, 0, 1, "", "flavour", ONE_OF(FSM_FLAVOURS), NULL)
SETTING(enum fsm_durability, durability, 0, 1, "", "durability", ONE_OF(FSM_DURABILITIES), "prefer-lossless")
/* For fsm_acks(). */
SETTING(uint32_t, acks_n, 100, 2, "", "ackers", type_acks, "1")
/* Replicas follow the backup while it works. */
SETTING(bool, replicas_from_backup, 50, 2, "", "replicas_from", EITHER("master", "backup"), "master")
/* A silent master is replaced although it may still answer its clients; never where the durability or the proof of its
 * reign promises that nothing is lost. */
SETTING(bool, allow_unfenced, 0, 2, "", "allow_unfenced", config_type_bool, "false")
/* fsm/filters.h */
SETTING(char[FSM_FILTERS_SIZE], filters, 92, 3, "", "filters", type_filters, "")
/* For fsm_failover_budget_ms(). */
SETTING(uint32_t, failover_budget_ms, 93, 3, "", "failover_budget", DURATION(FSM_BUDGET_MIN_MS, FSM_BUDGET_MAX_MS), "")

/* Path on the managers; the secret itself is never replicated. */
SETTING(char[FSM_PATH_SIZE], defaults_file, 0, 1, "credentials", "defaults_file", config_type_path, NULL)
SETTING(char[FSM_NAME_SIZE], group, 0, 1, "credentials", "group", config_type_name, "regent")

/* Probe period. */
SETTING(uint32_t, probe_ms, 0, 1, "detect", "probe", config_type_probe, "500ms")
/* Silence before the verdict "silent". */
SETTING(uint32_t, timeout_ms, 0, 1, "detect", "timeout", config_type_timeout, "1s")
/* For fsm_write_timeout_ms(). */
SETTING(uint32_t, write_timeout_ms, 90, 2, "detect", "write_timeout",
        DURATION(FSM_WRITE_TIMEOUT_MIN_MS, FSM_WRITE_TIMEOUT_MAX_MS), "30s")
/* Refusals before the verdict "gone"; 0: as soon as possible. */
SETTING(uint32_t, refused_ms, 91, 2, "detect", "refused", DURATION(FSM_REFUSED_MIN_MS, 600000), "")

SETTING_PART(fence.ruled_out, "fence", "suffice", type_layers, "")
SETTING_PART(fence.lease_ms, "fence", "lease", DURATION(FSM_LEASE_MIN_MS, FSM_LEASE_MAX_MS), "")
SETTING_PART(fence.is_strict, "fence", "lease_mode", EITHER("failsafe", "strict"), "")
SETTING_PART(fence.assumes_no_pause, "fence", "assume_no_pause", config_type_bool, "")

SETTING_PART(verify_spec.every_ms, "verify", "every", DURATION(0, FSM_VERIFY_EVERY_MAX_MS), "0s")
SETTING_PART(verify_spec.policy, "verify", "policy", CHOICES(SCHEMA_ENUM, FSM_REMEDY_NAMES), "report")

#undef SETTING
#undef SETTING_PART
