# Made by `regent --openapi`.
openapi: 3.0.3
info:
  title: Regent
  version: "0.2.0"
  description: The commands of `regent`, on every manager. api.md has the rules, regent.md the JSON.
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
    done:
      description: What `regent --json` prints.
      content: {application/json: {schema: {type: object}}}
    begun:
      description: The change is recorded, and the managers carry it out.
      content: {application/json: {schema: {type: object}}}
    events:
      description: One event a message; with follow=false a page of them.
      content: {text/event-stream: {schema: {type: string}}, application/json: {schema: {type: object}}}
    package:
      description: The files of the package, and all of them as NAME.tar.gz.
      content:
        application/json:
          schema:
            type: object
            required: [name, files, archive]
            properties:
              name: {type: string}
              files:
                type: array
                items: {type: object, properties: {name: {type: string}, text: {type: string}}}
              archive: {type: string, format: byte}
    host:
      description: Whether this manager can add a host, and its last run.
      content:
        application/json:
          schema:
            type: object
            required: [possible, reason, run]
            properties: {possible: {type: boolean}, reason: {type: string}, run: {type: object, nullable: true}}
    failure:
      description: 409 is a refusal by a safety rule, 503 means no leader, 504 an unknown outcome.
      content:
        application/json: {schema: {type: object, required: [error], properties: {error: {type: string}}}}
paths:
  /v1/whoami:
    get:
      operationId: whoami
      x-role: viewer
      summary: "show the user, its role, and the manager that answers"
      responses:
        "200":
          description: Also without a leader.
          content:
            application/json:
              schema:
                type: object
                required: [user, role, manager]
                properties:
                  user: {type: string}
                  role: {type: string, enum: [viewer, operator, admin]}
                  manager: {type: string}
        default: {$ref: "#/components/responses/failure"}
  /v1/status:
    get:
      operationId: status
      x-role: viewer
      summary: "show every cluster: state, master, servers, problems"
      parameters:
        - name: cluster
          in: query
          required: false
          schema: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
      responses:
        "200": {$ref: "#/components/responses/done"}
        default: {$ref: "#/components/responses/failure"}
  /v1/events:
    get:
      operationId: events
      x-role: viewer
      summary: "show what happened, with the evidence"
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
        "200": {$ref: "#/components/responses/events"}
        default: {$ref: "#/components/responses/failure"}
  /v1/explain:
    get:
      operationId: explain
      x-role: viewer
      summary: "show the verdict on the master, why, and what would change it"
      parameters:
        - name: cluster
          in: query
          required: true
          schema: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
      responses:
        "200": {$ref: "#/components/responses/done"}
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
        "200": {$ref: "#/components/responses/done"}
        default: {$ref: "#/components/responses/failure"}
  /v1/alarm/list:
    get:
      operationId: alarm_list
      x-role: viewer
      summary: "list the open alarms"
      responses:
        "200": {$ref: "#/components/responses/done"}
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
        "200": {$ref: "#/components/responses/done"}
        default: {$ref: "#/components/responses/failure"}
  /v1/switchover:
    post:
      operationId: switchover
      x-role: operator
      summary: "hand over from a working master to a replica"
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
                anyway: {type: boolean, description: "continue although Regent advises against it; its refusal says what that means"}
      responses:
        "200": {$ref: "#/components/responses/done"}
        "202": {$ref: "#/components/responses/begun"}
        default: {$ref: "#/components/responses/failure"}
  /v1/failover:
    post:
      operationId: failover
      x-role: operator
      summary: "replace the master now"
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
                accept_loss: {type: boolean, description: "continue without a proof that no acknowledged write is lost; the possible loss is reported"}
      responses:
        "200": {$ref: "#/components/responses/done"}
        "202": {$ref: "#/components/responses/begun"}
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
                accept_loss: {type: boolean, description: "continue without a proof that no acknowledged write is lost; the possible loss is reported"}
      responses:
        "200": {$ref: "#/components/responses/done"}
        "202": {$ref: "#/components/responses/begun"}
        default: {$ref: "#/components/responses/failure"}
  /v1/plan/list:
    get:
      operationId: plan_list
      x-role: viewer
      summary: "list the plans, youngest first"
      parameters:
        - name: cluster
          in: query
          required: false
          schema: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
      responses:
        "200": {$ref: "#/components/responses/done"}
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
        "200": {$ref: "#/components/responses/done"}
        default: {$ref: "#/components/responses/failure"}
  /v1/plan/abort:
    post:
      operationId: plan_abort
      x-role: operator
      summary: "end a running plan before the new master is established"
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
        "200": {$ref: "#/components/responses/done"}
        default: {$ref: "#/components/responses/failure"}
  /v1/maintenance/on:
    post:
      operationId: maintenance_on
      x-role: operator
      summary: "take a server, or a whole cluster, to work on it"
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
                anyway: {type: boolean, description: "continue although Regent advises against it; its refusal says what that means"}
                for: {type: string, pattern: "^[0-9]+[smhd]$", description: "how long the maintenance lasts: 90s, 30m, 1h (the default) to 30d"}
                reason: {type: string, minLength: 1, description: "why; other operators see it in the status and the events"}
                in_place: {type: boolean, description: "a master stays master, and is not replaced while it restarts"}
      responses:
        "200": {$ref: "#/components/responses/done"}
        default: {$ref: "#/components/responses/failure"}
  /v1/maintenance/off:
    post:
      operationId: maintenance_off
      x-role: operator
      summary: "give a server, or a whole cluster, back to Regent"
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
                reason: {type: string, minLength: 1, description: "why; other operators see it in the status and the events"}
      responses:
        "200": {$ref: "#/components/responses/done"}
        "202": {$ref: "#/components/responses/begun"}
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
        "200": {$ref: "#/components/responses/done"}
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
        "200": {$ref: "#/components/responses/done"}
        default: {$ref: "#/components/responses/failure"}
  /v1/limits/show:
    get:
      operationId: limits_show
      x-role: viewer
      summary: "show the limits of the group, and how much of each is used"
      responses:
        "200": {$ref: "#/components/responses/done"}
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
        "200": {$ref: "#/components/responses/done"}
        default: {$ref: "#/components/responses/failure"}
  /v1/member/list:
    get:
      operationId: member_list
      x-role: viewer
      summary: "list the managers of the group"
      responses:
        "200": {$ref: "#/components/responses/done"}
        default: {$ref: "#/components/responses/failure"}
  /v1/member/promote:
    post:
      operationId: member_promote
      x-role: admin
      summary: "make a standby a voter"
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
        "200": {$ref: "#/components/responses/done"}
        "202": {$ref: "#/components/responses/begun"}
        default: {$ref: "#/components/responses/failure"}
  /v1/member/demote:
    post:
      operationId: member_demote
      x-role: admin
      summary: "make a voter a standby: it keeps the log, without a vote"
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
        "200": {$ref: "#/components/responses/done"}
        "202": {$ref: "#/components/responses/begun"}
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
        "200": {$ref: "#/components/responses/done"}
        "202": {$ref: "#/components/responses/begun"}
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
        "200": {$ref: "#/components/responses/done"}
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
      responses:
        "200": {$ref: "#/components/responses/done"}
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
        "200": {$ref: "#/components/responses/done"}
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
        "200": {$ref: "#/components/responses/done"}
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
        "200": {$ref: "#/components/responses/done"}
        default: {$ref: "#/components/responses/failure"}
  /v1/cluster/pause:
    post:
      operationId: cluster_pause
      x-role: operator
      summary: "begin no plan automatically until it is resumed"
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
        "200": {$ref: "#/components/responses/done"}
        default: {$ref: "#/components/responses/failure"}
  /v1/cluster/resume:
    post:
      operationId: cluster_resume
      x-role: operator
      summary: "begin plans automatically again"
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
        "200": {$ref: "#/components/responses/done"}
        default: {$ref: "#/components/responses/failure"}
  /v1/server/enrol:
    post:
      operationId: server_enrol
      x-role: admin
      summary: "take a new or a rebuilt server"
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
      responses:
        "200": {$ref: "#/components/responses/done"}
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
                anyway: {type: boolean, description: "remove it although Regent advises against that"}
      responses:
        "200": {$ref: "#/components/responses/done"}
        "202": {$ref: "#/components/responses/begun"}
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
        "200": {$ref: "#/components/responses/done"}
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
        "200": {$ref: "#/components/responses/done"}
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
        "200": {$ref: "#/components/responses/done"}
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
                discard: {type: boolean, description: "rejoin: undo its saved transactions although a client may have received OK for them; for a copy: delete the old data first, where both do not fit"}
      responses:
        "200": {$ref: "#/components/responses/done"}
        "202": {$ref: "#/components/responses/begun"}
        default: {$ref: "#/components/responses/failure"}
  /v1/server/add:
    post:
      operationId: server_add
      x-role: admin
      summary: "make a replica of a host with an agent"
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
                anyway: {type: boolean, description: "continue although Regent advises against it; its refusal says what that means"}
                from: {type: string, minLength: 1, maxLength: 63, description: "the donor of the copy, instead of the leader's choice; for seed: the source cluster"}
                dump: {type: boolean, description: "copy by a dump, although the files would fit"}
                discard: {type: boolean, description: "delete the old data first, where both do not fit"}
      responses:
        "200": {$ref: "#/components/responses/done"}
        "202": {$ref: "#/components/responses/begun"}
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
                anyway: {type: boolean, description: "continue although Regent advises against it; its refusal says what that means"}
                from: {type: string, minLength: 1, maxLength: 63, description: "the donor of the copy, instead of the leader's choice; for seed: the source cluster"}
                dump: {type: boolean, description: "copy by a dump, although the files would fit"}
                discard: {type: boolean, description: "delete the old data first, where both do not fit"}
      responses:
        "200": {$ref: "#/components/responses/done"}
        "202": {$ref: "#/components/responses/begun"}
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
                anyway: {type: boolean, description: "continue although Regent advises against it; its refusal says what that means"}
      responses:
        "200": {$ref: "#/components/responses/done"}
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
        "200": {$ref: "#/components/responses/done"}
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
        "200": {$ref: "#/components/responses/done"}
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
        "200": {$ref: "#/components/responses/done"}
        default: {$ref: "#/components/responses/failure"}
  /v1/backup/take:
    post:
      operationId: backup_take
      x-role: operator
      summary: "back up a replica that is no acker"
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
        "200": {$ref: "#/components/responses/done"}
        "202": {$ref: "#/components/responses/begun"}
        default: {$ref: "#/components/responses/failure"}
  /v1/backup/restore:
    post:
      operationId: backup_restore
      x-role: operator
      summary: "rebuild a replica from a backup on its host"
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
                anyway: {type: boolean, description: "continue although Regent advises against it; its refusal says what that means"}
                discard: {type: boolean, description: "delete the old data first, where both do not fit"}
      responses:
        "200": {$ref: "#/components/responses/done"}
        "202": {$ref: "#/components/responses/begun"}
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
                anyway: {type: boolean, description: "continue although Regent advises against it; its refusal says what that means"}
      responses:
        "200": {$ref: "#/components/responses/done"}
        "202": {$ref: "#/components/responses/begun"}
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
                anyway: {type: boolean, description: "continue although Regent advises against it; its refusal says what that means"}
      responses:
        "200": {$ref: "#/components/responses/done"}
        "202": {$ref: "#/components/responses/begun"}
        default: {$ref: "#/components/responses/failure"}
  /v1/channel/list:
    get:
      operationId: channel_list
      x-role: viewer
      summary: "list the channels between clusters: state, servers, lag"
      responses:
        "200": {$ref: "#/components/responses/done"}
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
        "200": {$ref: "#/components/responses/done"}
        "202": {$ref: "#/components/responses/begun"}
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
                accept_loss: {type: boolean, description: "continue without a proof that no acknowledged write is lost; the possible loss is reported"}
                anyway: {type: boolean, description: "continue although Regent advises against it; its refusal says what that means"}
      responses:
        "200": {$ref: "#/components/responses/done"}
        "202": {$ref: "#/components/responses/begun"}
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
      responses:
        "200": {$ref: "#/components/responses/done"}
        "202": {$ref: "#/components/responses/begun"}
        default: {$ref: "#/components/responses/failure"}
  /v1/verify:
    post:
      operationId: verify
      x-role: operator
      summary: "compare the data of the replicas with the master's"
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
                table: {type: string, minLength: 1, description: "only this table: DATABASE.TABLE, or TABLE for that of each database"}
                repair: {type: boolean, description: "give the replicas the master's rows where theirs differ, whatever the policy"}
      responses:
        "200": {$ref: "#/components/responses/done"}
        "202": {$ref: "#/components/responses/begun"}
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
      responses:
        "200": {$ref: "#/components/responses/done"}
        default: {$ref: "#/components/responses/failure"}
  /v1/salvage/list:
    get:
      operationId: salvage_list
      x-role: viewer
      summary: "list the saved transactions of former masters"
      parameters:
        - name: cluster
          in: query
          required: false
          schema: {type: string, minLength: 1, maxLength: 63, description: "the name of the cluster"}
      responses:
        "200": {$ref: "#/components/responses/done"}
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
        "200": {$ref: "#/components/responses/package"}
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
        "202": {$ref: "#/components/responses/host"}
        default: {$ref: "#/components/responses/failure"}
  /v1/host/progress:
    get:
      operationId: host_progress
      x-role: admin
      summary: "show what the last `host add` of this manager has printed"
      responses:
        "200": {$ref: "#/components/responses/host"}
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
