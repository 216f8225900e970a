// The answers of the API, as far as the dashboard reads them (docs/openapi.yaml).

export type Role = "viewer" | "operator" | "admin";

export interface User {
    user: string;
    role: Role;
    manager: string;
}

export interface Maintenance {
    phase: "preparing" | "on" | "returning";
    text: string;
}

export interface Job {
    id: number;
    kind: string;
    step: string;
    state: string;
    retries: boolean;
    peer: string;
    text: string;
    changed: string;
    done_bytes: number;
    total_bytes: number;
    left_s: number;
}

interface Backup {
    name: string;
    time: string;
    bytes: number;
}

export interface Store {
    store: string;
    known: boolean;
    recoverable_from: string | null;
    recoverable_to: string | null;
    lag_ms: number | null;
    last_proven: string | null;
    restore_ms: number | null;
    /** Only the newest few. */
    backups: Backup[];
}

export interface Agent {
    connected: boolean;
    age_ms: number;
    version: string;
    mysqld_version: string;
    mysqld_runs: boolean;
    has_data: boolean;
    free_bytes: number;
    disk_bytes: number;
    data_bytes: number;
    sync_us: number;
    clock_ms: number;
    problems: string[];
    backups: Backup[];
    holds_vip: boolean | null;
}

export interface Server {
    name: string;
    address: string;
    zone?: string;
    promote?: string;
    role: string;
    health: string;
    reason: string;
    maintenance: Maintenance | null;
    lag_ms: number | null;
    /** The part of the lag that is meant. */
    delay_s?: number;
    gtid: string | null;
    read_only: boolean | null;
    version: string | null;
    source: string | null;
    receiver: string | null;
    applier: string | null;
    other_channels: { name: string; source: string }[];
    acker: boolean;
    semi_sync: boolean | null;
    job?: Job;
    agent?: Agent;
}

export interface Forecast {
    budget_ms: number;
    over_budget: boolean;
    text: string;
}

export interface Problem {
    code: string;
    severity: "critical" | "warning" | "info";
    server: string | null;
    what: string;
    doing: string | null;
    /** null: nothing is to be done. */
    next: string | null;
    command: string | null;
    action: { operation: string; server: string | null } | null;
    /** A heading of the runbook. */
    runbook: string | null;
}

export interface ServerFacts {
    answers: boolean;
    age_ms: number | null;
    facts: { group: string; key: string; label: string; text: string }[];
}

export interface Verification {
    id: number;
    state: string;
    text: string;
    began: string;
}

export interface Cluster {
    name: string;
    state: string;
    text: string;
    verdict: string | null;
    epoch: number;
    master: string | null;
    flavour: string;
    durability: string;
    lossless: boolean;
    brakes: { name: string; text: string }[];
    ackers: string[];
    acks: number;
    possible_loss: { server: string | null; transactions: number | null } | null;
    failover: { possible: boolean; to: string | null; reason: string; forecast?: Forecast | null } | null;
    plan: { token: number; kind: string; step: string } | null;
    servers: Server[];
    nodes?: { name: string; role: string; address: string; health: string; reason: string }[];
    site?: { role: "primary" | "standby"; primary: string; lag_ms: number | null } | null;
    backups?: Store;
    lease?: { state: string; length_ms: number };
    /** Regent only watches it. */
    watch?: { outlook: string; incidents: number };
    advice: string[];
    verification?: Verification | null;
    /** An older leader sends none of these. */
    problems?: Problem[];
    caveats?: string[];
    writers?: string[];
    /** Those of the writers that are no problem. */
    privileged?: string[];
}

export interface Opinion {
    began: string;
    master: string;
    opinion: string;
    why: string;
    outcome: string;
}

export interface Status {
    leader: string | null;
    term: number;
    index: number;
    stale: boolean;
    clusters: Cluster[];
    /** Of the managers. An older one sends neither. */
    problems?: Problem[];
    managers?: { name: string; answers: boolean }[];
}

export interface WhatIfCase {
    kind: "host" | "zone";
    name: string;
    servers: string[];
    managers: string[];
    voters_left: number;
    majority: boolean;
    master: string | null;
    writes: "continue" | "pause" | "stall" | "stop" | "unknown";
    may_lose: boolean;
    text: string;
}

export interface WhatIf {
    /** Missing in the answer of a manager without a leader. */
    clusters?: { standby: boolean; voters: number; notes: string[]; cases: WhatIfCase[] }[];
}

export interface Explanation {
    means: string;
    evidence: string[];
    change: string;
    next: string;
}

export interface LogEvent {
    index: number;
    epoch: number;
    time: string;
    cluster: string | null;
    kind: string;
    text: string;
    evidence: string;
    /** The user whose request it records. */
    by?: string | null;
    /** An older manager sends none. */
    severity?: string;
    /** Of an event of a plan: its text without the plan and the step. Older managers lack this, and the next two. */
    summary?: string;
    /** As in fsm/phrases.h. */
    codes?: string[];
    fields?: Record<string, string>;
}

export interface Alarm {
    id: string;
    severity: string;
    cluster: string | null;
    manager: string | null;
    title?: string;
    runbook?: string;
    time: string;
    text: string;
}

export interface Channel {
    name: string;
    from: string;
    to: string;
    state: string;
    source_cluster: string;
    source_server: string;
    sink_server: string;
    lag_ms: number | null;
    problem: string;
}

export interface Channels {
    clusters: { name: string; master: string; state: string; problem: string }[];
    channels: Channel[];
}

export interface Member {
    name: string;
    address: string;
    zone?: string;
    leader: boolean;
    role: string;
    want: string;
    lag: number | null;
    contact_ms: number | null;
    version: string | null;
    certificate_expires: string | null;
}

export interface Members {
    group: string;
    group_version: number;
    members: Member[];
    tokens: { name: string; address: string; expires: string }[];
}

export interface Host {
    cluster: string;
    server: string;
    declared: boolean;
    agent?: Agent;
}

export interface History {
    server: string;
    start: string;
    step_s: number;
    lag_ms: (number | null)[];
    commits: (number | null)[];
    connections: (number | null)[];
    free_mb: (number | null)[];
}

export interface Plan {
    state: string;
    step: string;
    to: string | null;
    took_ms: number | null;
    reason: string;
    details?: string[];
}

export interface Action {
    command: string;
    server: string | null;
    possible: boolean;
    reason: string;
    needs?: string;
}

export interface StepDetail {
    code: string | null;
    label: string;
    text: string;
}

export interface DryRun {
    step_details?: StepDetail[];
    epoch?: number;
    candidates?: { server: string; rank: number | null; reason: string }[];
    sql?: { server: string; statements: string[] }[];
}

export interface Package {
    name: string;
    files: { name: string; text: string }[];
    /** The .tar.gz, in base64. */
    archive: string;
}

export interface HostRun {
    id: string;
    user: string;
    cluster: string;
    host: string;
    dry_run: boolean;
    state: "running" | "ended" | "unknown";
    exit_code: number | null;
    output: string;
    /** The beginning of the output is missing. */
    cut: boolean;
    steps_done: number;
    /** 0 before the first step. */
    steps_total: number;
}

export interface HostProgress {
    possible: boolean;
    reason: string;
    run: HostRun | null;
}
