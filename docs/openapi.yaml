# Made by `regent --openapi`.
openapi: 3.0.3
info:
  title: Regent
  version: "0.2.0"
  description: The commands of `regent`, on every manager. docs/reference/api.md has the rules.
    A newer leader may add keys to an answer, and an older one may lack some.
security:
  - token: []
components:
  securitySchemes:
    token: {type: http, scheme: bearer, description: A client certificate may take its place.}
  parameters:
    key:
      name: Idempotency-Key
      in: header
      description: Required for a change, not for a dry run. A request that is repeated with it is done once.
      schema: {type: string, minLength: 1, maxLength: 128}
  responses:
    failure:
      description: 409 is a refusal by a safety rule, 503 means no leader, 504 an unknown outcome.
      content: {application/json: {schema: {$ref: "#/components/schemas/failure"}}}
  schemas:
    failure:
      type: object
      additionalProperties: true
      required: [error, code]
      properties:
        error: {type: string}
        code: {type: string}
    user:
      type: object
      required: [user, role, manager]
      properties:
        user: {type: string}
        role: {type: string}
        manager: {type: string}
    receipt:
      type: object
      required: [result, index, repeated]
      properties:
        result: {type: string}
        index: {type: integer}
        repeated: {type: boolean}
        token: {type: integer}
        warning: {type: string}
        cluster: {type: string}
        server: {type: string, nullable: true}
        maintenance: {$ref: "#/components/schemas/maintenance"}
        not_done: {type: array, items: {$ref: "#/components/schemas/difference"}}
    difference:
      type: object
      required: [difference, command]
      properties:
        difference: {type: string}
        command: {type: string}
    dry_run:
      type: object
      required: [dry_run, result, steps]
      properties:
        dry_run: {type: boolean}
        result: {type: string}
        steps: {type: array, items: {type: string}}
        epoch: {type: integer}
        candidates: {type: array, items: {$ref: "#/components/schemas/candidate"}}
        findings: {type: array, items: {$ref: "#/components/schemas/finding"}}
        sql: {type: array, items: {$ref: "#/components/schemas/statements"}}
        step_details: {type: array, items: {$ref: "#/components/schemas/step_detail"}}
    step_detail:
      type: object
      required: [code, label, text]
      properties:
        code: {type: string, nullable: true}
        label: {type: string}
        text: {type: string}
    candidate:
      type: object
      required: [server, rank, reason]
      properties:
        server: {type: string}
        rank: {type: integer, nullable: true}
        reason: {type: string}
    finding:
      type: object
      required: [level, point, cluster, server, why, sql, option]
      properties:
        level: {type: string}
        point: {type: string}
        cluster: {type: string}
        server: {type: string}
        why: {type: string}
        sql: {type: string}
        option: {type: string}
    statements:
      type: object
      required: [server, statements]
      properties:
        server: {type: string}
        statements: {type: array, items: {type: string}}
        cluster: {type: string}
    status:
      type: object
      required: [leader, term, index, group_version, stale, from, clusters]
      properties:
        leader: {type: string, nullable: true}
        term: {type: integer}
        index: {type: integer}
        group_version: {type: integer}
        stale: {type: boolean}
        from: {type: string}
        clusters: {type: array, items: {$ref: "#/components/schemas/cluster"}}
        quorum: {type: boolean}
        managers: {type: array, items: {$ref: "#/components/schemas/manager_answer"}}
        problems: {type: array, items: {$ref: "#/components/schemas/problem"}}
    manager_answer:
      type: object
      required: [name, answers]
      properties:
        name: {type: string}
        answers: {type: boolean}
    problem:
      type: object
      required: [code, severity, server, what, doing, next, command, action, runbook]
      properties:
        code: {type: string}
        severity: {type: string}
        server: {type: string, nullable: true}
        what: {type: string}
        doing: {type: string}
        next: {type: string, nullable: true}
        command: {type: string, nullable: true}
        action: {$ref: "#/components/schemas/problem_action"}
        runbook: {type: string}
    problem_action:
      type: object
      nullable: true
      required: [operation, server]
      properties:
        operation: {type: string}
        server: {type: string, nullable: true}
    cluster:
      type: object
      required: [name, state, text, epoch, master, backup, flavour, durability, lossless, caveats, paused, maintenance, brakes, ackers, acks, possible_loss, failover, verification, plan, verdict, servers, writers, advice]
      properties:
        name: {type: string}
        state: {type: string}
        text: {type: string}
        epoch: {type: integer}
        master: {type: string, nullable: true}
        backup: {type: string, nullable: true}
        flavour: {type: string}
        durability: {type: string}
        lossless: {type: boolean}
        caveats: {type: array, items: {type: string}}
        paused: {type: boolean}
        maintenance: {$ref: "#/components/schemas/maintenance"}
        brakes: {type: array, items: {$ref: "#/components/schemas/brake"}}
        ackers: {type: array, items: {type: string}}
        acks: {type: integer}
        possible_loss: {$ref: "#/components/schemas/loss"}
        failover: {$ref: "#/components/schemas/failover"}
        verification: {$ref: "#/components/schemas/verification"}
        plan: {$ref: "#/components/schemas/running_plan"}
        verdict: {type: string, nullable: true}
        servers: {type: array, items: {$ref: "#/components/schemas/server"}}
        writers: {type: array, items: {type: string}}
        advice: {type: array, items: {type: string}}
        nodes: {type: array, items: {$ref: "#/components/schemas/node"}}
        lease: {$ref: "#/components/schemas/lease"}
        problems: {type: array, items: {$ref: "#/components/schemas/problem"}}
        privileged: {type: array, items: {type: string}}
        site: {$ref: "#/components/schemas/site_role"}
        restore: {$ref: "#/components/schemas/restore"}
        restart: {$ref: "#/components/schemas/restart"}
        options_change: {$ref: "#/components/schemas/options_change"}
        backups: {$ref: "#/components/schemas/store"}
        watch: {$ref: "#/components/schemas/watch"}
    watch:
      type: object
      required: [candidate, outlook, incidents]
      properties:
        candidate: {type: string, nullable: true}
        outlook: {type: string}
        incidents: {type: integer}
    opinions:
      type: object
      required: [cluster, watch_only, incidents]
      properties:
        cluster: {type: string}
        watch_only: {type: boolean}
        incidents: {type: array, items: {$ref: "#/components/schemas/opinion"}}
    opinion:
      type: object
      required: [began, master, verdict, decided, choice, candidate, opinion, why, ended, successor, outcome]
      properties:
        began: {type: string, nullable: true}
        master: {type: string}
        verdict: {type: string}
        decided: {type: string, nullable: true}
        choice: {type: string}
        candidate: {type: string, nullable: true}
        opinion: {type: string}
        why: {type: string}
        ended: {type: string, nullable: true}
        successor: {type: string, nullable: true}
        outcome: {type: string}
    options_change:
      type: object
      required: [id, state, text]
      properties:
        id: {type: integer}
        state: {type: string}
        text: {type: string}
    restart:
      type: object
      required: [id, state, program, text, servers]
      properties:
        id: {type: integer}
        state: {type: string}
        program: {type: string}
        text: {type: string}
        servers: {type: array, items: {$ref: "#/components/schemas/restart_step"}}
        warning: {type: string}
    restart_step:
      type: object
      required: [name, step]
      properties:
        name: {type: string}
        step: {type: string}
    restore:
      type: object
      required: [job, state, text]
      properties:
        job: {type: integer}
        state: {type: string}
        text: {type: string}
    site_role:
      type: object
      required: [role, primary, epoch, lag_ms, behind]
      properties:
        role: {type: string}
        primary: {type: string}
        epoch: {type: integer}
        lag_ms: {type: integer, nullable: true}
        behind: {type: integer, nullable: true}
    server:
      type: object
      required: [name, address, role, state, identity, health, reason, maintenance, differs, doubt, durable, lag_ms, gtid, read_only, version, source, receiver, applier, other_channels, acker, semi_sync]
      properties:
        name: {type: string}
        address: {type: string}
        role: {type: string}
        state: {type: string}
        identity: {type: string}
        health: {type: string}
        reason: {type: string}
        maintenance: {$ref: "#/components/schemas/maintenance"}
        differs: {type: boolean}
        doubt: {$ref: "#/components/schemas/doubt"}
        durable: {type: boolean, nullable: true}
        lag_ms: {type: integer, nullable: true}
        gtid: {type: string, nullable: true}
        read_only: {type: boolean, nullable: true}
        version: {type: string, nullable: true}
        source: {type: string, nullable: true}
        receiver: {type: string, nullable: true}
        applier: {type: string, nullable: true}
        other_channels: {type: array, items: {$ref: "#/components/schemas/other_channel"}}
        acker: {type: boolean}
        semi_sync: {type: boolean, nullable: true}
        uuid: {type: string}
        delay_s: {type: integer}
        job: {$ref: "#/components/schemas/job"}
        agent: {$ref: "#/components/schemas/agent"}
        zone: {type: string}
        promote: {type: string}
        codes: {type: array, items: {type: string}}
        fields: {type: object}
    transactions:
      type: object
      required: [transactions, archived_from, archived_to, next, end]
      properties:
        transactions: {type: array, items: {$ref: "#/components/schemas/transaction"}}
        archived_from: {type: string, nullable: true}
        archived_to: {type: string, nullable: true}
        next: {type: integer, nullable: true}
        end: {type: integer}
    transaction:
      type: object
      required: [time, gtid, changes, more_changes]
      properties:
        time: {type: string}
        gtid: {type: string}
        changes: {type: array, items: {$ref: "#/components/schemas/table_change"}}
        more_changes: {type: boolean}
    table_change:
      type: object
      required: [kind, ddl, database, table, rows]
      properties:
        kind: {type: string}
        ddl: {type: boolean}
        database: {type: string, nullable: true}
        table: {type: string, nullable: true}
        rows: {type: integer, nullable: true}
    server_facts:
      type: object
      required: [cluster, server, answers, age_ms, facts]
      properties:
        cluster: {type: string}
        server: {type: string}
        answers: {type: boolean}
        age_ms: {type: integer, nullable: true}
        facts: {type: array, items: {$ref: "#/components/schemas/fact"}}
    fact:
      type: object
      additionalProperties: true
      required: [group, key, label, text]
      properties:
        group: {type: string}
        key: {type: string}
        label: {type: string}
        text: {type: string}
    node:
      type: object
      required: [name, role, id, address]
      properties:
        name: {type: string}
        role: {type: string}
        id: {type: integer}
        address: {type: string}
        zone: {type: string}
        health: {type: string}
        reason: {type: string}
    other_channel:
      type: object
      required: [name, source, receiver, applier]
      properties:
        name: {type: string}
        source: {type: string}
        receiver: {type: string}
        applier: {type: string}
    brake:
      type: object
      required: [name, text]
      properties:
        name: {type: string}
        text: {type: string}
    lease:
      type: object
      required: [state, length_ms, confirmers, assume_no_pause]
      properties:
        state: {type: string}
        length_ms: {type: integer}
        confirmers: {type: array, items: {type: string}}
        assume_no_pause: {type: boolean}
    maintenance:
      type: object
      nullable: true
      required: [phase, in_place, temporary_tables, until, reason, text]
      properties:
        phase: {type: string}
        in_place: {type: boolean}
        temporary_tables: {type: integer}
        until: {type: string, nullable: true}
        reason: {type: string, nullable: true}
        text: {type: string}
    doubt:
      type: object
      nullable: true
      required: [cause, state, text]
      properties:
        cause: {type: string}
        state: {type: string}
        text: {type: string}
    loss:
      type: object
      nullable: true
      required: [server, transactions, age_ms]
      properties:
        server: {type: string, nullable: true}
        transactions: {type: integer, nullable: true}
        age_ms: {type: integer, nullable: true}
    failover:
      type: object
      nullable: true
      required: [possible, to, reason, forecast]
      properties:
        possible: {type: boolean}
        to: {type: string, nullable: true}
        reason: {type: string}
        forecast: {$ref: "#/components/schemas/forecast"}
    forecast:
      type: object
      nullable: true
      required: [outage_ms, least_ms, most_ms, budget_ms, over_budget, server, transactions, text]
      properties:
        outage_ms: {type: integer, nullable: true}
        least_ms: {type: integer, nullable: true}
        most_ms: {type: integer, nullable: true}
        budget_ms: {type: integer}
        over_budget: {type: boolean}
        server: {type: string}
        transactions: {type: integer}
        text: {type: string}
    verification:
      type: object
      nullable: true
      required: [id, state, text, table, scheduled, began, ended]
      properties:
        id: {type: integer}
        state: {type: string}
        text: {type: string}
        table: {type: string, nullable: true}
        scheduled: {type: boolean}
        began: {type: string, nullable: true}
        ended: {type: string, nullable: true}
    running_plan:
      type: object
      nullable: true
      required: [token, kind, state, step]
      properties:
        token: {type: integer}
        kind: {type: string}
        state: {type: string}
        step: {type: string}
    explanation:
      type: object
      required: [cluster, state, text, master, verdict, means, acts, evidence, change, next, brakes, plan, servers, advice]
      properties:
        cluster: {type: string}
        state: {type: string}
        text: {type: string}
        master: {type: string, nullable: true}
        verdict: {type: string}
        means: {type: string}
        acts: {type: boolean}
        evidence: {type: array, items: {type: string}}
        change: {type: string}
        next: {type: string}
        brakes: {type: array, items: {$ref: "#/components/schemas/brake"}}
        plan: {$ref: "#/components/schemas/running_plan"}
        servers: {type: array, items: {$ref: "#/components/schemas/health"}}
        advice: {type: array, items: {type: string}}
        problems: {type: array, items: {$ref: "#/components/schemas/problem"}}
        failover: {$ref: "#/components/schemas/failover"}
        watch: {$ref: "#/components/schemas/watch"}
    health:
      type: object
      required: [name, role, health, reason]
      properties:
        name: {type: string}
        role: {type: string}
        health: {type: string}
        reason: {type: string}
    whatif:
      type: object
      required: [clusters, next]
      properties:
        clusters: {type: array, items: {$ref: "#/components/schemas/whatif_cluster"}}
        next: {type: integer, nullable: true}
    whatif_cluster:
      type: object
      required: [cluster, master, standby, voters, notes, cases]
      properties:
        cluster: {type: string}
        master: {type: string, nullable: true}
        standby: {type: boolean}
        voters: {type: integer}
        notes: {type: array, items: {type: string}}
        cases: {type: array, items: {$ref: "#/components/schemas/whatif_case"}}
    whatif_case:
      type: object
      required: [kind, name, servers, managers, voters_left, majority, master, ackers, writes, may_lose, text]
      properties:
        kind: {type: string}
        name: {type: string}
        servers: {type: array, items: {type: string}}
        managers: {type: array, items: {type: string}}
        voters_left: {type: integer}
        majority: {type: boolean}
        master: {type: string, nullable: true}
        ackers: {type: array, items: {type: string}}
        writes: {type: string}
        may_lose: {type: boolean}
        text: {type: string}
    actions:
      type: object
      required: [cluster, epoch, actions]
      properties:
        cluster: {type: string}
        epoch: {type: integer}
        actions: {type: array, items: {$ref: "#/components/schemas/action"}}
    action:
      type: object
      required: [command, server, possible, reason]
      properties:
        command: {type: string}
        server: {type: string, nullable: true}
        possible: {type: boolean}
        reason: {type: string}
        needs: {type: string}
    events:
      type: object
      required: [events, next, more, stale]
      properties:
        events: {type: array, items: {$ref: "#/components/schemas/event"}}
        next: {type: integer}
        more: {type: boolean}
        stale: {type: boolean}
    event:
      type: object
      required: [index, time, cluster, epoch, kind, text, evidence]
      properties:
        index: {type: integer}
        time: {type: string, nullable: true}
        cluster: {type: string, nullable: true}
        epoch: {type: integer}
        kind: {type: string}
        text: {type: string}
        evidence: {type: string}
        by: {type: string, nullable: true}
        severity: {type: string}
        summary: {type: string}
        codes: {type: array, items: {type: string}}
        fields: {type: object}
    alarms:
      type: object
      required: [alarms, waiting]
      properties:
        alarms: {type: array, items: {$ref: "#/components/schemas/alarm"}}
        waiting: {type: integer}
        stale: {type: boolean}
    alarm:
      type: object
      required: [id, severity, cause, cluster, server, channel, manager, time, text]
      properties:
        id: {type: string}
        severity: {type: string}
        cause: {type: string}
        cluster: {type: string, nullable: true}
        server: {type: string, nullable: true}
        channel: {type: string, nullable: true}
        manager: {type: string, nullable: true}
        time: {type: string}
        text: {type: string}
        problem: {type: string, nullable: true}
        title: {type: string}
        runbook: {type: string}
    history:
      type: object
      required: [cluster, server, start, step_s, lag_ms, commits, connections, free_mb]
      properties:
        cluster: {type: string}
        server: {type: string}
        start: {type: string}
        step_s: {type: integer}
        lag_ms: {type: array, items: {type: integer, nullable: true}}
        commits: {type: array, items: {type: integer, nullable: true}}
        connections: {type: array, items: {type: integer, nullable: true}}
        free_mb: {type: array, items: {type: integer, nullable: true}}
    plans:
      type: object
      required: [plans]
      properties:
        plans: {type: array, items: {$ref: "#/components/schemas/plan"}}
    plan:
      type: object
      required: [token, cluster, kind, state, step, from, to, epoch, verdict, started, ended, took_ms, reason]
      properties:
        token: {type: integer}
        cluster: {type: string}
        kind: {type: string}
        state: {type: string}
        step: {type: string}
        from: {type: string, nullable: true}
        to: {type: string, nullable: true}
        epoch: {type: integer}
        verdict: {type: string}
        started: {type: string, nullable: true}
        ended: {type: string, nullable: true}
        took_ms: {type: integer, nullable: true}
        reason: {type: string}
        acker: {type: string, nullable: true}
        ackers: {type: array, items: {type: string}}
        holder: {type: string, nullable: true}
        fence: {type: string, nullable: true}
        accept_loss: {type: boolean}
        by_operator: {type: boolean}
        revoked: {type: array, items: {type: string}}
        target: {type: string}
        last_seen: {type: string}
        found: {type: array, items: {$ref: "#/components/schemas/position"}}
        steps: {type: array, items: {$ref: "#/components/schemas/step"}}
        undone: {type: boolean}
        details: {type: array, items: {type: string}}
        warning: {type: string}
        codes: {type: array, items: {type: string}}
        fields: {type: object}
        cause: {type: string}
        server: {type: string, nullable: true}
        by: {type: string, nullable: true}
        data_loss: {type: string, nullable: true}
        site: {type: string}
    position:
      type: object
      required: [server, received, executed]
      properties:
        server: {type: string}
        received: {type: string}
        executed: {type: string}
    step:
      type: object
      required: [step, at, took_ms]
      properties:
        step: {type: string}
        at: {type: string, nullable: true}
        took_ms: {type: integer, nullable: true}
        text: {type: string}
    salvages:
      type: object
      required: [salvages]
      properties:
        salvages: {type: array, items: {$ref: "#/components/schemas/salvage"}}
    salvage:
      type: object
      required: [id, cluster, server, time, state, transactions, bytes, after, until, obstacle, doubt]
      properties:
        id: {type: integer}
        cluster: {type: string}
        server: {type: string}
        time: {type: string, nullable: true}
        state: {type: string}
        transactions: {type: integer}
        bytes: {type: integer}
        after: {type: string}
        until: {type: string}
        obstacle: {type: string, nullable: true}
        doubt: {type: string, nullable: true}
    declaration:
      type: object
      additionalProperties: true
      required: [cluster, flavour, epoch, master, version, servers]
      properties:
        cluster: {type: string}
        flavour: {type: string}
        epoch: {type: integer}
        master: {type: string, nullable: true}
        version: {type: integer}
        servers: {type: array, items: {type: object}}
    agents:
      type: object
      required: [servers]
      properties:
        servers: {type: array, items: {$ref: "#/components/schemas/agent_host"}}
        stores: {type: array, items: {$ref: "#/components/schemas/store"}}
    agent_host:
      type: object
      required: [cluster, server, declared, enrolled]
      properties:
        cluster: {type: string}
        server: {type: string}
        declared: {type: boolean}
        enrolled: {type: boolean}
        job: {$ref: "#/components/schemas/job"}
        agent: {$ref: "#/components/schemas/agent"}
    agent:
      type: object
      required: [unit, option_file, connected, age_ms, version, mysqld_version, mysqld_runs, has_data, free_bytes, disk_bytes, data_bytes, sync_us, clock_ms, problems, backups, positions, holds_vip]
      properties:
        unit: {type: string}
        option_file: {type: string}
        connected: {type: boolean}
        age_ms: {type: integer}
        version: {type: string}
        mysqld_version: {type: string}
        mysqld_runs: {type: boolean}
        has_data: {type: boolean}
        free_bytes: {type: integer}
        disk_bytes: {type: integer}
        data_bytes: {type: integer}
        sync_us: {type: integer}
        clock_ms: {type: integer}
        problems: {type: array, items: {type: string}}
        backups: {type: array, items: {$ref: "#/components/schemas/backup"}}
        positions: {$ref: "#/components/schemas/log_positions"}
        holds_vip: {type: boolean, nullable: true}
        beside_socket: {type: string}
    backup:
      type: object
      required: [name, time, bytes]
      properties:
        name: {type: string}
        time: {type: string, nullable: true}
        bytes: {type: integer}
        proven: {type: boolean}
        proof_failed: {type: boolean}
    store:
      type: object
      required: [cluster, store, archiver, known, recoverable_from, recoverable_to, archived_to, lag_ms, last_backup, last_proven, restore_ms, backups]
      properties:
        cluster: {type: string}
        store: {type: string}
        archiver: {type: string, nullable: true}
        known: {type: boolean}
        recoverable_from: {type: string, nullable: true}
        recoverable_to: {type: string, nullable: true}
        archived_to: {type: string, nullable: true}
        lag_ms: {type: integer, nullable: true}
        last_backup: {type: string, nullable: true}
        last_proven: {type: string, nullable: true}
        restore_ms: {type: integer, nullable: true}
        backups: {type: array, items: {$ref: "#/components/schemas/backup"}}
    log_positions:
      type: object
      nullable: true
      required: [log, log_pos, source_log, received_pos, executed_pos]
      properties:
        log: {type: string}
        log_pos: {type: integer}
        source_log: {type: string}
        received_pos: {type: integer}
        executed_pos: {type: integer}
        age_ms: {type: integer}
    job:
      type: object
      required: [id, working, kind, step, state, retries, peer, backup, text, changed, done_bytes, total_bytes, left_s]
      properties:
        id: {type: integer}
        working: {type: boolean}
        kind: {type: string}
        step: {type: string}
        state: {type: string}
        retries: {type: boolean}
        peer: {type: string}
        backup: {type: string}
        text: {type: string}
        changed: {type: string, nullable: true}
        done_bytes: {type: integer}
        total_bytes: {type: integer}
        left_s: {type: integer}
        server: {type: string}
        warning: {type: string}
        socket: {type: string}
        restores_cluster: {type: boolean}
    sites:
      type: object
      required: [sets, stale]
      properties:
        sets: {type: array, items: {$ref: "#/components/schemas/site_set"}}
        stale: {type: boolean}
    site_set:
      type: object
      required: [primary, epoch, plan, sites]
      properties:
        primary: {type: string}
        epoch: {type: integer}
        plan: {$ref: "#/components/schemas/site_plan"}
        sites: {type: array, items: {$ref: "#/components/schemas/site"}}
    site_plan:
      type: object
      nullable: true
      additionalProperties: true
      required: [token, cluster, kind, state, step]
      properties:
        token: {type: integer}
        cluster: {type: string}
        kind: {type: string}
        state: {type: string}
        step: {type: string}
    site:
      type: object
      required: [name, role, stage, master, writable, channel, lag_ms, behind, primary_seen_ms, unfenced, problem]
      properties:
        name: {type: string}
        role: {type: string}
        stage: {type: string, nullable: true}
        master: {type: string, nullable: true}
        writable: {type: boolean, nullable: true}
        channel: {type: string, nullable: true}
        lag_ms: {type: integer, nullable: true}
        behind: {type: integer, nullable: true}
        primary_seen_ms: {type: integer, nullable: true}
        unfenced: {type: array, items: {type: string}}
        problem: {type: string}
    ring:
      type: object
      required: [clusters, channels, stale]
      properties:
        clusters: {type: array, items: {$ref: "#/components/schemas/ring_cluster"}}
        channels: {type: array, items: {$ref: "#/components/schemas/channel"}}
        stale: {type: boolean}
    ring_cluster:
      type: object
      required: [name, master, state, problem]
      properties:
        name: {type: string}
        master: {type: string}
        state: {type: string}
        problem: {type: string}
        server_ids: {type: array, items: {type: integer}}
    channel:
      type: object
      required: [name, from, to, position, source, sink, cluster_timeout_ms, on_cluster_lost, on_cluster_back, verify, verification, difference, epoch, state, source_cluster, source_server, sink_server, lag_ms, behind, problem]
      properties:
        name: {type: string}
        from: {type: string}
        to: {type: string}
        position: {type: string}
        source: {type: string}
        sink: {type: string}
        cluster_timeout_ms: {type: integer}
        on_cluster_lost: {type: string}
        on_cluster_back: {type: string}
        verify: {type: object}
        verification: {$ref: "#/components/schemas/verification"}
        difference: {type: string, nullable: true}
        epoch: {type: integer}
        state: {type: string}
        source_cluster: {type: string}
        source_server: {type: string}
        sink_server: {type: string}
        lag_ms: {type: integer, nullable: true}
        behind: {type: integer, nullable: true}
        problem: {type: string}
    members:
      type: object
      required: [leader, term, index, group_version, stale, from, group, election_ms, members, tokens]
      properties:
        leader: {type: string, nullable: true}
        term: {type: integer}
        index: {type: integer}
        group_version: {type: integer}
        stale: {type: boolean}
        from: {type: string}
        group: {type: string}
        election_ms: {type: integer}
        members: {type: array, items: {$ref: "#/components/schemas/member"}}
        tokens: {type: array, items: {$ref: "#/components/schemas/token"}}
    member:
      type: object
      required: [id, name, address, leader, self, role, want, match_index, lag, contact_ms, round_trip_ms, version, certificate_expires]
      properties:
        id: {type: integer}
        name: {type: string}
        address: {type: string}
        leader: {type: boolean}
        self: {type: boolean}
        role: {type: string}
        want: {type: string}
        match_index: {type: integer, nullable: true}
        lag: {type: integer, nullable: true}
        contact_ms: {type: integer, nullable: true}
        round_trip_ms: {type: number, nullable: true}
        version: {type: string, nullable: true}
        certificate_expires: {type: string, nullable: true}
        answers: {type: boolean}
        zone: {type: string}
    token:
      type: object
      required: [id, name, address, expires]
      properties:
        id: {type: integer}
        name: {type: string}
        address: {type: string}
        expires: {type: string}
    member_change:
      type: object
      required: [name, want, index]
      properties:
        name: {type: string}
        want: {type: string}
        index: {type: integer}
    transfer:
      type: object
      required: [leader]
      properties:
        leader: {type: string}
    limits:
      type: object
      required: [limits]
      properties:
        limits: {type: array, items: {$ref: "#/components/schemas/limit"}}
    limit:
      type: object
      required: [name, value, default, used, lowest, ceiling]
      properties:
        name: {type: string}
        value: {type: integer}
        default: {type: boolean}
        used: {type: integer}
        lowest: {type: integer}
        ceiling: {type: integer}
    package:
      type: object
      required: [name, files, archive]
      properties:
        name: {type: string}
        files: {type: array, items: {$ref: "#/components/schemas/file"}}
        archive: {type: string}
    file:
      type: object
      required: [name, text]
      properties:
        name: {type: string}
        text: {type: string}
    host:
      type: object
      required: [possible, reason, run]
      properties:
        possible: {type: boolean}
        reason: {type: string}
        run: {$ref: "#/components/schemas/host_run"}
    host_run:
      type: object
      nullable: true
      required: [id, user, cluster, host, dry_run, state, exit_code, output, cut, steps_done, steps_total]
      properties:
        id: {type: string}
        user: {type: string}
        cluster: {type: string}
        host: {type: string}
        dry_run: {type: boolean}
        state: {type: string}
        exit_code: {type: integer, nullable: true}
        output: {type: string}
        cut: {type: boolean}
        steps_done: {type: integer}
        steps_total: {type: integer}
paths:
  /v1/status:
    get:
      operationId: status
      x-role: viewer
      summary: "show state, servers, and what to do"
      parameters:
        - name: cluster
          in: query
          required: false
          schema: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/status"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/events:
    get:
      operationId: events
      x-role: viewer
      summary: "show what happened, and who acted"
      parameters:
        - name: cluster
          in: query
          required: false
          schema: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
        - name: since
          in: query
          required: false
          schema: {type: integer, format: int64, minimum: 0, description: "begin with the events of this index"}
        - name: follow
          in: query
          required: false
          schema: {type: boolean, description: "true (the default): a stream of server-sent events; false: one page of events"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/events"}}
            text/event-stream: {schema: {type: string}}
        default: {$ref: "#/components/responses/failure"}
  /v1/explain:
    get:
      operationId: explain
      x-role: viewer
      summary: "show why Regent acts, or does not"
      parameters:
        - name: cluster
          in: query
          required: true
          schema: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/explanation"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/whatif:
    get:
      operationId: whatif
      x-role: viewer
      summary: "show what the loss of each host and each zone would do"
      parameters:
        - name: cluster
          in: query
          required: false
          schema: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
        - name: page
          in: query
          required: false
          schema: {type: integer, format: int64, minimum: 0, description: "continue an answer: the value of its `next`"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/whatif"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/whatif/file:
    post:
      operationId: whatif_file
      x-role: operator
      summary: "as whatif, for a changed or a new cluster file"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [file]
              properties:
                file: {type: string, minLength: 1, description: "the content of the file"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/whatif"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/actions:
    get:
      operationId: actions
      x-role: viewer
      summary: "list what can be done now, and why not the rest"
      parameters:
        - name: cluster
          in: query
          required: true
          schema: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/actions"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/alarm/list:
    get:
      operationId: alarm_list
      x-role: viewer
      summary: "list the current alarms"
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/alarms"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/history:
    get:
      operationId: history
      x-role: viewer
      summary: "show 24 hours of lag, commits, connections, free space"
      parameters:
        - name: cluster
          in: query
          required: true
          schema: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
        - name: server
          in: query
          required: true
          schema: {type: string, minLength: 1, maxLength: 63, description: "the name of the server"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/history"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/switchover:
    post:
      operationId: switchover
      x-role: operator
      summary: "move the master to a replica, as planned"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                epoch: {type: integer, format: int64, minimum: 0, description: "refuse unless the cluster still has this epoch, which the dry run has named"}
                wait: {type: boolean, description: "false: answer with 202 once the change has begun"}
                to: {type: string, minLength: 1, maxLength: 63, description: "promote this server instead of the one that the plan would choose"}
                dry_run: {type: boolean, description: "show what would be done, change nothing"}
                kill_after: {type: string, pattern: "^[0-9]+[smhd]$", description: "wait so long for long transactions, DDL and locks, then end their sessions"}
                anyway: {type: boolean, description: "switch over although clients that read_only does not stop could write to the old master"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {anyOf: [{$ref: "#/components/schemas/plan"}, {$ref: "#/components/schemas/dry_run"}]}}
        "202":
          description: The change has begun, and continues.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/failover:
    post:
      operationId: failover
      x-role: operator
      summary: "replace a master that has failed"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                epoch: {type: integer, format: int64, minimum: 0, description: "refuse unless the cluster still has this epoch, which the dry run has named"}
                wait: {type: boolean, description: "false: answer with 202 once the change has begun"}
                to: {type: string, minLength: 1, maxLength: 63, description: "promote this server instead of the one that the plan would choose"}
                dry_run: {type: boolean, description: "show what would be done, change nothing"}
                accept_loss: {type: boolean, description: "continue although acknowledged writes may be lost; the possible loss is reported"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {anyOf: [{$ref: "#/components/schemas/plan"}, {$ref: "#/components/schemas/dry_run"}]}}
        "202":
          description: The change has begun, and continues.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/accept-promotion:
    post:
      operationId: accept-promotion
      x-role: operator
      summary: "take a server that you promoted by hand as master"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                server: {type: string, minLength: 1, maxLength: 63, description: "the name of the server"}
                epoch: {type: integer, format: int64, minimum: 0, description: "refuse unless the cluster still has this epoch, which the dry run has named"}
                wait: {type: boolean, description: "false: answer with 202 once the change has begun"}
                dry_run: {type: boolean, description: "show what would be done, change nothing"}
                accept_loss: {type: boolean, description: "continue although acknowledged writes may be lost; the possible loss is reported"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {anyOf: [{$ref: "#/components/schemas/plan"}, {$ref: "#/components/schemas/dry_run"}]}}
        "202":
          description: The change has begun, and continues.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/adopt:
    post:
      operationId: adopt
      x-role: operator
      summary: "take a server that you promoted by hand as master"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                server: {type: string, minLength: 1, maxLength: 63, description: "the name of the server"}
                epoch: {type: integer, format: int64, minimum: 0, description: "refuse unless the cluster still has this epoch, which the dry run has named"}
                wait: {type: boolean, description: "false: answer with 202 once the change has begun"}
                dry_run: {type: boolean, description: "show what would be done, change nothing"}
                accept_loss: {type: boolean, description: "continue although acknowledged writes may be lost; the possible loss is reported"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {anyOf: [{$ref: "#/components/schemas/plan"}, {$ref: "#/components/schemas/dry_run"}]}}
        "202":
          description: The change has begun, and continues.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/site/status:
    get:
      operationId: site_status
      x-role: viewer
      summary: "show the primary site, and the lag of its standbys"
      parameters:
        - name: cluster
          in: query
          required: false
          schema: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/sites"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/site/switchover:
    post:
      operationId: site_switchover
      x-role: operator
      summary: "make a standby site the primary, as planned"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [to]
              properties:
                epoch: {type: integer, format: int64, minimum: 0, description: "refuse unless the cluster still has this epoch, which the dry run has named"}
                wait: {type: boolean, description: "false: answer with 202 once the change has begun"}
                dry_run: {type: boolean, description: "show what would be done, change nothing"}
                kill_after: {type: string, pattern: "^[0-9]+[smhd]$", description: "wait so long for long transactions, DDL and locks, then end their sessions"}
                anyway: {type: boolean, description: "switch over although clients that read_only does not stop could write to the old master"}
                to: {type: string, minLength: 1, maxLength: 63, description: "the standby site that takes over"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {anyOf: [{$ref: "#/components/schemas/plan"}, {$ref: "#/components/schemas/dry_run"}]}}
        "202":
          description: The change has begun, and continues.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/site/failover:
    post:
      operationId: site_failover
      x-role: operator
      summary: "replace a primary site that is lost"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [to]
              properties:
                epoch: {type: integer, format: int64, minimum: 0, description: "refuse unless the cluster still has this epoch, which the dry run has named"}
                wait: {type: boolean, description: "false: answer with 202 once the change has begun"}
                dry_run: {type: boolean, description: "show what would be done, change nothing"}
                accept_loss: {type: boolean, description: "for a site that is primary already: give up the transactions that it waits for"}
                primary_is_down: {type: boolean, description: "you state that its servers which do not answer take no writes, and will take none"}
                to: {type: string, minLength: 1, maxLength: 63, description: "the standby site that takes over"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {anyOf: [{$ref: "#/components/schemas/plan"}, {$ref: "#/components/schemas/dry_run"}]}}
        "202":
          description: The change has begun, and continues.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/plan/list:
    get:
      operationId: plan_list
      x-role: viewer
      summary: "list failovers, switchovers and repairs, newest first"
      parameters:
        - name: cluster
          in: query
          required: false
          schema: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/plans"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/plan/show:
    get:
      operationId: plan_show
      x-role: viewer
      summary: "show one plan: its steps, times, findings, fence"
      parameters:
        - name: token
          in: query
          required: true
          schema: {type: integer, format: int64, minimum: 0, description: "the number of the plan"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/plan"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/plan/abort:
    post:
      operationId: plan_abort
      x-role: operator
      summary: "end a running plan"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [token]
              properties:
                token: {type: integer, format: int64, minimum: 0, description: "the number of the plan"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/maintenance/on:
    post:
      operationId: maintenance_on
      x-role: operator
      summary: "take a server or a cluster to work on it"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster, reason]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                server: {type: string, minLength: 1, maxLength: 63, description: "the name of the server"}
                dry_run: {type: boolean, description: "show what would be done, change nothing"}
                kill_after: {type: string, pattern: "^[0-9]+[smhd]$", description: "wait so long for long transactions, DDL and locks, then end their sessions"}
                anyway: {type: boolean, description: "continue despite open temporary tables, or clients of a master that read_only does not stop"}
                for: {type: string, pattern: "^[0-9]+[smhd]$", description: "how long the maintenance lasts: 90s, 30m, 1h (the default) to 30d"}
                reason: {type: string, minLength: 1, description: "why; other operators see it in the status and the events"}
                in_place: {type: boolean, description: "a master stays master, and is not replaced while it restarts"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {anyOf: [{$ref: "#/components/schemas/receipt"}, {$ref: "#/components/schemas/dry_run"}]}}
        default: {$ref: "#/components/responses/failure"}
  /v1/maintenance/off:
    post:
      operationId: maintenance_off
      x-role: operator
      summary: "give a server or a cluster back to Regent"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                server: {type: string, minLength: 1, maxLength: 63, description: "the name of the server"}
                dry_run: {type: boolean, description: "show what would be done, change nothing"}
                reason: {type: string, minLength: 1, description: "what was done, for the events"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {anyOf: [{$ref: "#/components/schemas/receipt"}, {$ref: "#/components/schemas/dry_run"}]}}
        "202":
          description: The change has begun, and continues.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/brake/release:
    post:
      operationId: brake_release
      x-role: operator
      summary: "release the brake after three failovers in 30 minutes"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/ack:
    post:
      operationId: ack
      x-role: operator
      summary: "release the brake after three failovers in 30 minutes"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/note:
    post:
      operationId: note
      x-role: operator
      summary: "write a note into the events of a cluster or the group"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [text]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                text: {type: string, minLength: 1, description: "the note"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/limits/show:
    get:
      operationId: limits_show
      x-role: viewer
      summary: "show the limits of the group, and how much of each is used"
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/limits"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/limits/set:
    post:
      operationId: limits_set
      x-role: admin
      summary: "change limits of the group, on all managers at once"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                clusters: {oneOf: [{type: integer, minimum: 1}, {type: string, enum: [default]}], description: "the most clusters of the group"}
                servers: {oneOf: [{type: integer, minimum: 1}, {type: string, enum: [default]}], description: "the most servers of each cluster"}
                events: {oneOf: [{type: integer, minimum: 1}, {type: string, enum: [default]}], description: "how many events are kept"}
                plans: {oneOf: [{type: integer, minimum: 1}, {type: string, enum: [default]}], description: "how many plans are kept for each 64 clusters"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/limits"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/member/list:
    get:
      operationId: member_list
      x-role: viewer
      summary: "list the managers of the group"
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/members"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/member/promote:
    post:
      operationId: member_promote
      x-role: admin
      summary: "make a non-voter a voter"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [member]
              properties:
                member: {type: string, minLength: 1, maxLength: 63, description: "the name of the manager"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/member_change"}}
        "202":
          description: The change has begun, and continues.
          content:
            application/json: {schema: {$ref: "#/components/schemas/member_change"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/member/demote:
    post:
      operationId: member_demote
      x-role: admin
      summary: "make a voter a non-voter, which keeps the log"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [member]
              properties:
                member: {type: string, minLength: 1, maxLength: 63, description: "the name of the manager"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/member_change"}}
        "202":
          description: The change has begun, and continues.
          content:
            application/json: {schema: {$ref: "#/components/schemas/member_change"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/member/remove:
    post:
      operationId: member_remove
      x-role: admin
      summary: "remove a manager from the group for good"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [member]
              properties:
                member: {type: string, minLength: 1, maxLength: 63, description: "the name of the manager"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/member_change"}}
        "202":
          description: The change has begun, and continues.
          content:
            application/json: {schema: {$ref: "#/components/schemas/member_change"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/member/transfer:
    post:
      operationId: member_transfer
      x-role: admin
      summary: "hand the leadership over, to NAME or to any voter"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [member]
              properties:
                member: {type: string, minLength: 1, maxLength: 63, description: "the name of the manager"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/transfer"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/cluster/add:
    post:
      operationId: cluster_add
      x-role: admin
      summary: "declare a new cluster by its cluster file"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [file]
              properties:
                file: {type: string, minLength: 1, description: "the content of the file"}
                untested_version: {type: boolean, description: "take MariaDB 10.6, 11.4 or 12.x, with which Regent was never run"}
                watch_only: {type: boolean, description: "change nothing on the servers, and record what Regent would have done"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/cluster/opinions:
    get:
      operationId: cluster_opinions
      x-role: viewer
      summary: "show what Regent would have done while it watched"
      parameters:
        - name: cluster
          in: query
          required: true
          schema: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/opinions"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/cluster/manage:
    post:
      operationId: cluster_manage
      x-role: admin
      summary: "let Regent manage a cluster that it only watches"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/cluster/apply:
    post:
      operationId: cluster_apply
      x-role: admin
      summary: "change a declared cluster to what the file says"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [file]
              properties:
                file: {type: string, minLength: 1, description: "the content of the file"}
                untested_version: {type: boolean, description: "take MariaDB 10.6, 11.4 or 12.x, with which Regent was never run"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/cluster/set:
    post:
      operationId: cluster_set
      x-role: admin
      summary: "change options of mysqld on all servers"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                options: {type: string, minLength: 1, description: "a line NAME=VALUE for each option"}
                dry_run: {type: boolean, description: "show what would be done, change nothing"}
                kill_after: {type: string, pattern: "^[0-9]+[smhd]$", description: "wait so long for long transactions, DDL and locks, then end their sessions"}
                anyway: {type: boolean, description: "continue despite open temporary tables, or clients of a master that read_only does not stop"}
                back: {type: boolean, description: "switch back to the first master at the end"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {anyOf: [{$ref: "#/components/schemas/receipt"}, {$ref: "#/components/schemas/dry_run"}]}}
        "202":
          description: The change has begun, and continues.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/cluster/confirm:
    post:
      operationId: cluster_confirm
      x-role: admin
      summary: "vouch for the option files of its servers"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/cluster/show:
    get:
      operationId: cluster_show
      x-role: viewer
      summary: "print the declaration as a cluster file"
      parameters:
        - name: cluster
          in: query
          required: true
          schema: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/declaration"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/whoami:
    get:
      operationId: whoami
      x-role: viewer
      summary: "show the user, its role, and the manager that answers"
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/user"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/cluster/pause:
    post:
      operationId: cluster_pause
      x-role: operator
      summary: "switch automatic failovers and repairs off"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/cluster/resume:
    post:
      operationId: cluster_resume
      x-role: operator
      summary: "switch automatic failovers and repairs on again"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/cluster/restart:
    post:
      operationId: cluster_restart
      x-role: operator
      summary: "restart or upgrade all servers, one at a time"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                dry_run: {type: boolean, description: "show what would be done, change nothing"}
                kill_after: {type: string, pattern: "^[0-9]+[smhd]$", description: "wait so long for long transactions, DDL and locks, then end their sessions"}
                anyway: {type: boolean, description: "continue despite open temporary tables, or clients of a master that read_only does not stop, an older cluster that replicates from this one, or a manager that is away"}
                run: {type: string, minLength: 1, maxLength: 63, description: "each agent runs this file of its programs.dir while its mysqld is down"}
                back: {type: boolean, description: "switch back to the first master at the end"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {anyOf: [{$ref: "#/components/schemas/receipt"}, {$ref: "#/components/schemas/dry_run"}]}}
        "202":
          description: The change has begun, and continues.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/cluster/cancel:
    post:
      operationId: cluster_cancel
      x-role: operator
      summary: "halt a rolling restart, or give up a halted one"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/server/register:
    post:
      operationId: server_register
      x-role: admin
      summary: "manage a replica that you have set up or rebuilt"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster, server]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                server: {type: string, minLength: 1, maxLength: 63, description: "the name of the server"}
                address: {type: string, minLength: 1, description: "HOST:PORT"}
                zone: {type: string, minLength: 1, maxLength: 63, description: "the zone of the new server"}
                promote: {type: string, minLength: 1, maxLength: 63, description: "its rank as a candidate: prefer, neutral, last or never"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/server/enrol:
    post:
      operationId: server_enrol
      x-role: admin
      summary: "manage a replica that you have set up or rebuilt"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster, server]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                server: {type: string, minLength: 1, maxLength: 63, description: "the name of the server"}
                address: {type: string, minLength: 1, description: "HOST:PORT"}
                zone: {type: string, minLength: 1, maxLength: 63, description: "the zone of the new server"}
                promote: {type: string, minLength: 1, maxLength: 63, description: "its rank as a candidate: prefer, neutral, last or never"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/server/remove:
    post:
      operationId: server_remove
      x-role: admin
      summary: "take a server out of its cluster"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster, server]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                server: {type: string, minLength: 1, maxLength: 63, description: "the name of the server"}
                dry_run: {type: boolean, description: "show what would be done, change nothing"}
                gone: {type: boolean, description: "you state that the server does not run, and will never run again as it is"}
                anyway: {type: boolean, description: "remove it although no semi-sync replica would be left"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {anyOf: [{$ref: "#/components/schemas/receipt"}, {$ref: "#/components/schemas/dry_run"}]}}
        "202":
          description: The change has begun, and continues.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/server/rename:
    post:
      operationId: server_rename
      x-role: admin
      summary: "give a server another name"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster, server, name]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                server: {type: string, minLength: 1, maxLength: 63, description: "the name of the server"}
                name: {type: string, minLength: 1, maxLength: 63, description: "the new name"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/server/move:
    post:
      operationId: server_move
      x-role: admin
      summary: "give a server another address"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster, server, address]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                server: {type: string, minLength: 1, maxLength: 63, description: "the name of the server"}
                address: {type: string, minLength: 1, description: "HOST:PORT"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/server/show:
    get:
      operationId: server_show
      x-role: viewer
      summary: "show positions, threads, errors, settings"
      parameters:
        - name: cluster
          in: query
          required: true
          schema: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
        - name: server
          in: query
          required: true
          schema: {type: string, minLength: 1, maxLength: 63, description: "the name of the server"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/server_facts"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/server/trust:
    post:
      operationId: server_trust
      x-role: admin
      summary: "end the quarantine of a server, or a doubt"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster, server]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                server: {type: string, minLength: 1, maxLength: 63, description: "the name of the server"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/server/rejoin:
    post:
      operationId: server_rejoin
      x-role: operator
      summary: "make a former master a replica"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster, server]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                server: {type: string, minLength: 1, maxLength: 63, description: "the name of the server"}
                wait: {type: boolean, description: "false: answer with 202 once the change has begun"}
                dry_run: {type: boolean, description: "show what would be done, change nothing"}
                discard: {type: boolean, description: "undo its unreplicated transactions although a client may have received OK for them"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {anyOf: [{$ref: "#/components/schemas/plan"}, {$ref: "#/components/schemas/dry_run"}]}}
        "202":
          description: The change has begun, and continues.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/server/add:
    post:
      operationId: server_add
      x-role: admin
      summary: "make a new replica by a copy, on a host with an agent"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster, server, address]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                server: {type: string, minLength: 1, maxLength: 63, description: "the name of the server"}
                address: {type: string, minLength: 1, description: "HOST:PORT"}
                wait: {type: boolean, description: "false: answer with 202 once the change has begun"}
                dry_run: {type: boolean, description: "show what would be done, change nothing"}
                anyway: {type: boolean, description: "continue although a new host has databases: they are moved aside, and kept"}
                from: {type: string, minLength: 1, maxLength: 63, description: "the server to copy from, instead of Regent's choice"}
                zone: {type: string, minLength: 1, maxLength: 63, description: "the zone of the new server"}
                promote: {type: string, minLength: 1, maxLength: 63, description: "its rank as a candidate: prefer, neutral, last or never"}
                dump: {type: boolean, description: "copy by a dump, although the files would fit"}
                discard: {type: boolean, description: "delete the old data first, where both do not fit"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {anyOf: [{$ref: "#/components/schemas/job"}, {$ref: "#/components/schemas/dry_run"}]}}
        "202":
          description: The change has begun, and continues.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/server/rebuild:
    post:
      operationId: server_rebuild
      x-role: operator
      summary: "give a replica new data, by its agent"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster, server]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                server: {type: string, minLength: 1, maxLength: 63, description: "the name of the server"}
                wait: {type: boolean, description: "false: answer with 202 once the change has begun"}
                dry_run: {type: boolean, description: "show what would be done, change nothing"}
                anyway: {type: boolean, description: "continue although a new host has databases: they are moved aside, and kept"}
                from: {type: string, minLength: 1, maxLength: 63, description: "the server to copy from, instead of Regent's choice"}
                dump: {type: boolean, description: "copy by a dump, although the files would fit"}
                discard: {type: boolean, description: "delete the old data first, where both do not fit"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {anyOf: [{$ref: "#/components/schemas/job"}, {$ref: "#/components/schemas/dry_run"}]}}
        "202":
          description: The change has begun, and continues.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/server/stop:
    post:
      operationId: server_stop
      x-role: operator
      summary: "stop mysqld, by its agent"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster, server]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                server: {type: string, minLength: 1, maxLength: 63, description: "the name of the server"}
                dry_run: {type: boolean, description: "show what would be done, change nothing"}
                kill_after: {type: string, pattern: "^[0-9]+[smhd]$", description: "wait so long for long transactions, DDL and locks, then end their sessions"}
                anyway: {type: boolean, description: "continue despite open temporary tables, or clients of a master that read_only does not stop"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {anyOf: [{$ref: "#/components/schemas/job"}, {$ref: "#/components/schemas/dry_run"}]}}
        default: {$ref: "#/components/responses/failure"}
  /v1/server/start:
    post:
      operationId: server_start
      x-role: operator
      summary: "start mysqld, by its agent"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster, server]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                server: {type: string, minLength: 1, maxLength: 63, description: "the name of the server"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/job"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/server/restart:
    post:
      operationId: server_restart
      x-role: operator
      summary: "stop mysqld, and start it"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster, server]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                server: {type: string, minLength: 1, maxLength: 63, description: "the name of the server"}
                dry_run: {type: boolean, description: "show what would be done, change nothing"}
                kill_after: {type: string, pattern: "^[0-9]+[smhd]$", description: "wait so long for long transactions, DDL and locks, then end their sessions"}
                anyway: {type: boolean, description: "continue despite open temporary tables, or clients of a master that read_only does not stop"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {anyOf: [{$ref: "#/components/schemas/job"}, {$ref: "#/components/schemas/dry_run"}]}}
        default: {$ref: "#/components/responses/failure"}
  /v1/server/cancel:
    post:
      operationId: server_cancel
      x-role: operator
      summary: "end the running job of a server's agent"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster, server]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                server: {type: string, minLength: 1, maxLength: 63, description: "the name of the server"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/agent/list:
    get:
      operationId: agent_list
      x-role: viewer
      summary: "list the agents: mysqld, disk, clock, job, problems"
      parameters:
        - name: cluster
          in: query
          required: false
          schema: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/agents"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/agent/forget:
    post:
      operationId: agent_forget
      x-role: operator
      summary: "stop warning of an agent that you have removed"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster, server]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                server: {type: string, minLength: 1, maxLength: 63, description: "the name of the server"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/backup/take:
    post:
      operationId: backup_take
      x-role: operator
      summary: "back up a replica, or else the backup master"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster, backup]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                server: {type: string, minLength: 1, maxLength: 63, description: "the name of the server"}
                wait: {type: boolean, description: "false: answer with 202 once the change has begun"}
                backup: {type: string, minLength: 1, maxLength: 63, description: "the name of the backup"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/job"}}
        "202":
          description: The change has begun, and continues.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/backup/prove:
    post:
      operationId: backup_prove
      x-role: operator
      summary: "restore the newest backup, and compare it"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                server: {type: string, minLength: 1, maxLength: 63, description: "the name of the server"}
                wait: {type: boolean, description: "false: answer with 202 once the change has begun"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/job"}}
        "202":
          description: The change has begun, and continues.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/backup/restore:
    post:
      operationId: backup_restore
      x-role: operator
      summary: "rebuild a replica from a backup"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster, server, backup]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                server: {type: string, minLength: 1, maxLength: 63, description: "the name of the server"}
                backup: {type: string, minLength: 1, maxLength: 63, description: "the name of the backup"}
                wait: {type: boolean, description: "false: answer with 202 once the change has begun"}
                dry_run: {type: boolean, description: "show what would be done, change nothing"}
                anyway: {type: boolean, description: "when no server has data any more, let the cluster continue from this backup; also continue although a new host has databases: they are moved aside, and kept"}
                discard: {type: boolean, description: "delete the old data first, where both do not fit"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {anyOf: [{$ref: "#/components/schemas/job"}, {$ref: "#/components/schemas/dry_run"}]}}
        "202":
          description: The change has begun, and continues.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/restore:
    post:
      operationId: restore
      x-role: admin
      summary: "take a cluster back in time, or restore beside it"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                wait: {type: boolean, description: "false: answer with 202 once the change has begun"}
                dry_run: {type: boolean, description: "show what would be done, change nothing"}
                anyway: {type: boolean, description: "you state that the servers which do not answer take no writes, and will take none"}
                to_time: {type: string, minLength: 1, description: "the state at that time: '2026-03-01 14:05:00' is UTC, unless a zone like +01:00 follows; 10m is so long ago"}
                before_gtid: {type: string, minLength: 1, description: "the state just before this transaction"}
                beside: {type: string, minLength: 1, maxLength: 63, description: "into a separate, read-only mysqld on the host of this server; the cluster is not touched"}
                remove: {type: boolean, description: "with --beside: stop that mysqld, and delete its data"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {anyOf: [{$ref: "#/components/schemas/job"}, {$ref: "#/components/schemas/dry_run"}]}}
        "202":
          description: The change has begun, and continues.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/binlog/find:
    get:
      operationId: binlog_find
      x-role: viewer
      summary: "list archived transactions, to find a mistake"
      parameters:
        - name: cluster
          in: query
          required: true
          schema: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
        - name: page
          in: query
          required: false
          schema: {type: integer, format: int64, minimum: 0, description: "continue an answer: its `next`, until that reaches the first answer's `end`"}
        - name: since
          in: query
          required: true
          schema: {type: string, minLength: 1, description: "from this time on: '2026-03-01 14:05:00' (UTC), or 10m for so long ago"}
        - name: until
          in: query
          required: false
          schema: {type: string, minLength: 1, description: "up to this time"}
        - name: ddl
          in: query
          required: false
          schema: {type: boolean, description: "only statements like CREATE, ALTER, DROP, TRUNCATE and GRANT"}
        - name: table
          in: query
          required: false
          schema: {type: string, minLength: 1, description: "only transactions that change this table: DATABASE.TABLE, or TABLE"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/transactions"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/channel/add:
    post:
      operationId: channel_add
      x-role: admin
      summary: "declare channels between clusters by their file"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [file]
              properties:
                file: {type: string, minLength: 1, description: "the content of the file"}
                dry_run: {type: boolean, description: "show what would be done, change nothing"}
                anyway: {type: boolean, description: "link clusters that share no transaction: each executes the whole binary log of its source"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {anyOf: [{$ref: "#/components/schemas/receipt"}, {$ref: "#/components/schemas/dry_run"}]}}
        "202":
          description: The change has begun, and continues.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/channel/apply:
    post:
      operationId: channel_apply
      x-role: admin
      summary: "add or change channels as the file says"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [file]
              properties:
                file: {type: string, minLength: 1, description: "the content of the file"}
                dry_run: {type: boolean, description: "show what would be done, change nothing"}
                anyway: {type: boolean, description: "link clusters that share no transaction: each executes the whole binary log of its source"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {anyOf: [{$ref: "#/components/schemas/receipt"}, {$ref: "#/components/schemas/dry_run"}]}}
        "202":
          description: The change has begun, and continues.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/channel/list:
    get:
      operationId: channel_list
      x-role: viewer
      summary: "list the channels between clusters: state, servers, lag"
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/ring"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/channel/remove:
    post:
      operationId: channel_remove
      x-role: admin
      summary: "end a channel, and drop its link"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [channel]
              properties:
                channel: {type: string, minLength: 1, maxLength: 63, description: "the name of the channel"}
                dry_run: {type: boolean, description: "show what would be done, change nothing"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {anyOf: [{$ref: "#/components/schemas/receipt"}, {$ref: "#/components/schemas/dry_run"}]}}
        "202":
          description: The change has begun, and continues.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/channel/heal:
    post:
      operationId: channel_heal
      x-role: operator
      summary: "declare a cluster lost, and close its ring"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                dry_run: {type: boolean, description: "show what would be done, change nothing"}
                accept_loss: {type: boolean, description: "let every survivor give up a relay log with the lost cluster's transactions"}
                anyway: {type: boolean, description: "let every survivor take all of the lost cluster's transactions"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {anyOf: [{$ref: "#/components/schemas/receipt"}, {$ref: "#/components/schemas/dry_run"}]}}
        "202":
          description: The change has begun, and continues.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/channel/return:
    post:
      operationId: channel_return
      x-role: operator
      summary: "take a lost cluster back into its ring"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                dry_run: {type: boolean, description: "show what would be done, change nothing"}
                policy: {type: string, enum: [hold, merge, discard], description: "for transactions that a cluster had not sent: hold (the default), merge or discard"}
                anyway: {type: boolean, description: "make it writable without all that other clusters wrote meanwhile"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {anyOf: [{$ref: "#/components/schemas/receipt"}, {$ref: "#/components/schemas/dry_run"}]}}
        "202":
          description: The change has begun, and continues.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/verify:
    post:
      operationId: verify
      x-role: operator
      summary: "compare the data of the replicas, or of two clusters"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                channel: {type: string, minLength: 1, maxLength: 63, description: "the channel whose two clusters are compared"}
                table: {type: string, minLength: 1, description: "only this table: DATABASE.TABLE, or TABLE for that of each database"}
                repair: {type: boolean, description: "give the replicas the master's rows where theirs differ, whatever the policy"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        "202":
          description: The change has begun, and continues.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/verification/cancel:
    post:
      operationId: verification_cancel
      x-role: operator
      summary: "end the running verification"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                channel: {type: string, minLength: 1, maxLength: 63, description: "the channel whose two clusters are compared"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/receipt"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/salvage/list:
    get:
      operationId: salvage_list
      x-role: viewer
      summary: "list the saved unreplicated transactions of old masters"
      parameters:
        - name: cluster
          in: query
          required: false
          schema: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/salvages"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/configure:
    post:
      operationId: configure
      x-role: operator
      summary: "write the deployment package of a new cluster"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [file]
              properties:
                file: {type: string, minLength: 1, description: "the content of the file"}
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/package"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/host/add:
    post:
      operationId: host_add
      x-role: admin
      summary: "install the server and the agent on a new host"
      parameters: [{$ref: "#/components/parameters/key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [cluster, host]
              properties:
                cluster: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
                host: {type: string, minLength: 1, description: "NAME=ADDRESS of the new host, or its name in DNS"}
                dry_run: {type: boolean, description: "show what would be done, change nothing"}
      responses:
        "202":
          description: The change has begun, and continues.
          content:
            application/json: {schema: {$ref: "#/components/schemas/host"}}
        default: {$ref: "#/components/responses/failure"}
  /v1/host/progress:
    get:
      operationId: host_progress
      x-role: admin
      summary: "show what the last `host add` of this manager has printed"
      responses:
        "200":
          description: Done.
          content:
            application/json: {schema: {$ref: "#/components/schemas/host"}}
        default: {$ref: "#/components/responses/failure"}
  /throttle:
    get:
      operationId: throttle_get
      x-role: none
      summary: "tell a batch job whether to pause; also on the plain port"
      security: []
      parameters:
        - {name: cluster, in: query, required: true, schema: {type: string}}
        - {name: lag, in: query, example: 2s, schema: {type: string}}
      responses:
        "200": {description: The job may continue.}
        "429": {description: The job should pause.}
        default: {$ref: "#/components/responses/failure"}
    head:
      operationId: throttle_head
      x-role: none
      summary: "tell a batch job whether to pause; also on the plain port"
      security: []
      parameters:
        - {name: cluster, in: query, required: true, schema: {type: string}}
        - {name: lag, in: query, example: 2s, schema: {type: string}}
      responses:
        "200": {description: The job may continue.}
        "429": {description: The job should pause.}
        default: {$ref: "#/components/responses/failure"}
