// The changes that the dashboard offers: their words, their options, and how their end is seen.
import type { Action, Cluster, Role, User } from "../data/types";

export interface Option {
    name: string;
    label: string;
    type: "text" | "flag" | "server" | "promoted" | "backup" | "choice";
    /** Of a choice: each value with its label. */
    choices?: [string, string][];
    /** For a text: its example. For a server: what an empty choice means. */
    hint?: string;
    /** Of a text. */
    isOptional?: boolean;
    /** It gives data up: the name of the cluster must be typed. */
    loses?: boolean;
}

export interface Operation {
    label: string;
    /** In one sentence; for an operation without a dry run this is all that the dialogue shows. */
    purpose: string;
    role: Role;
    options: Option[];
    hasDryRun: boolean;
    end: "answer" | "plan" | "job" | "return" | "removal" | "verification" | "ring";
    /** The parameter that names the server. */
    target?: "to";
    isHarsh?: boolean;
    /** A mistake costs data: the name of the cluster must be typed. */
    loses?: boolean;
    /** It fits few situations, and is hidden while it is not possible. */
    isOccasional?: boolean;
    /** It depends on what the user enters, so the leader's list of actions does not have it. */
    isUnjudged?: boolean;
    /** It concerns the whole cluster, also on the page of a server. */
    isOfCluster?: boolean;
    needsAgent?: boolean;
    /** What the user must do after it. */
    afterwards?: string;
}

const TO: Option = { name: "to", label: "New master", type: "server", hint: "the best one" };
const ANYWAY: Option = { name: "anyway", label: "Continue against Regent's advice", type: "flag", loses: true };
const ACCEPT_LOSS: Option = {
    name: "accept_loss",
    label: "Accept the loss of acknowledged writes",
    type: "flag",
    loses: true,
};
const MAKE_ROOM: Option = {
    name: "discard",
    label: "Delete the old data first, to make room",
    type: "flag",
    loses: true,
};
const ADDRESS: Option = { name: "address", label: "Address", type: "text", hint: "db4.example:3306" };
const COPY: Option[] = [
    { name: "from", label: "Copy from", type: "server", hint: "the best donor" },
    { name: "dump", label: "Copy by a dump, not by files", type: "flag" },
];
const PLAIN = { role: "operator" as Role, options: [], hasDryRun: false, end: "answer" as const };

export const OPERATIONS: Record<string, Operation> = {
    switchover: {
        ...PLAIN,
        label: "Switch over",
        options: [TO, ANYWAY],
        hasDryRun: true,
        end: "plan",
        target: "to",
        purpose: "The working master hands over. Writes wait for a moment, and none is lost.",
    },
    failover: {
        ...PLAIN,
        label: "Fail over",
        hasDryRun: true,
        end: "plan",
        target: "to",
        isHarsh: true,
        options: [TO, ACCEPT_LOSS],
        purpose: "The master is replaced without its help. Its open transactions are rolled back.",
    },
    "maintenance on": {
        ...PLAIN,
        label: "Begin maintenance",
        hasDryRun: true,
        options: [
            { name: "reason", label: "Reason", type: "text", hint: "kernel update" },
            {
                name: "for",
                label: "For",
                type: "choice",
                choices: [
                    ["", "1 hour"],
                    ["4h", "4 hours"],
                    ["1d", "1 day"],
                    ["7d", "7 days"],
                    ["30d", "30 days"],
                ],
            },
            ANYWAY,
        ],
        purpose: "Regent keeps its hands off, so that you can work there.",
    },
    "maintenance off": {
        ...PLAIN,
        label: "End maintenance",
        isOccasional: true,
        hasDryRun: true,
        end: "return",
        purpose: "Regent takes over again.",
    },
    "server rejoin": {
        ...PLAIN,
        label: "Rejoin",
        hasDryRun: true,
        end: "plan",
        options: [
            {
                name: "discard",
                label: "Also undo writes for which a client may have received OK",
                type: "flag",
                loses: true,
            },
        ],
        purpose: "A former master becomes a replica. Writes that it alone has are saved and undone.",
    },
    "server rebuild": {
        ...PLAIN,
        label: "Rebuild",
        needsAgent: true,
        options: [...COPY, MAKE_ROOM],
        hasDryRun: true,
        end: "job",
        isHarsh: true,
        purpose: "The server gets a new copy of the data.",
    },
    "server add": {
        ...PLAIN,
        label: "Add server",
        afterwards: "Add it to the cluster file, too.",
        role: "admin",
        hasDryRun: true,
        end: "job",
        options: [
            ADDRESS,
            ...COPY,
            { name: "anyway", label: "Replace databases that the host has", type: "flag", loses: true },
        ],
        purpose: "The host gets a copy of the data, and becomes a replica.",
    },
    "server cancel": {
        ...PLAIN,
        label: "Cancel job",
        isOccasional: true,
        purpose: "The agent ends its job on this server.",
    },
    "agent forget": {
        ...PLAIN,
        label: "Forget agent",
        isOccasional: true,
        purpose: "For an agent that you have removed: Regent stops warning that it does not report.",
    },
    "cluster pause": {
        ...PLAIN,
        label: "Pause",
        isOccasional: true,
        isOfCluster: true,
        isHarsh: true,
        purpose: "No failover and no repair begins by itself, even if the master dies.",
    },
    "cluster resume": {
        ...PLAIN,
        label: "Resume",
        isOfCluster: true,
        isOccasional: true,
        purpose: "Failovers and repairs begin by themselves again.",
    },
    ack: {
        ...PLAIN,
        label: "Release brake",
        isOfCluster: true,
        isOccasional: true,
        purpose: "Automatic failovers are allowed again, after too many in a row.",
    },
    adopt: {
        ...PLAIN,
        label: "Accept promotion",
        options: [{ name: "server", label: "New master", type: "promoted", hint: "choose one" }, ACCEPT_LOSS],
        hasDryRun: true,
        end: "plan",
        isOccasional: true,
        purpose: "The server that was promoted by hand becomes the master, and the others replicate from it.",
    },
    "plan abort": {
        ...PLAIN,
        label: "Abort plan",
        isHarsh: true,
        isOccasional: true,
        isOfCluster: true,
        purpose: "Ends the failover, switchover or repair that runs.",
    },
    "cluster confirm": {
        ...PLAIN,
        label: "Confirm settings",
        role: "admin",
        isOccasional: true,
        isOfCluster: true,
        loses: true,
        purpose:
            "You vouch that each option file has read_only = 1 and skip_slave_start = 1; " +
            "for MySQL, also that each unit has KillSignal=SIGKILL and Restart=no.",
    },
    note: {
        ...PLAIN,
        label: "Write a note",
        isUnjudged: true,
        isOfCluster: true,
        options: [{ name: "text", label: "Text", type: "text", hint: "replaced the disk of db2" }],
        purpose: "Other operators read it among the events.",
    },
    verify: {
        ...PLAIN,
        label: "Verify data",
        isOfCluster: true,
        end: "verification",
        options: [
            { name: "table", label: "Only this table", type: "text", hint: "shop.orders", isOptional: true },
            { name: "repair", label: "Replace rows that differ with the master's", type: "flag", loses: true },
        ],
        purpose: "Compares the rows of all replicas with the master's.",
    },
    "verification cancel": {
        ...PLAIN,
        label: "Cancel verification",
        isOccasional: true,
        isOfCluster: true,
        purpose: "Ends the comparison that runs.",
    },
    "server start": { ...PLAIN, label: "Start", needsAgent: true, purpose: "The agent starts the server." },
    "server stop": {
        ...PLAIN,
        label: "Stop",
        options: [ANYWAY],
        hasDryRun: true,
        needsAgent: true,
        isHarsh: true,
        purpose: "The server hands its duties over, and stays down until you start it.",
    },
    "server restart": {
        ...PLAIN,
        label: "Restart",
        options: [ANYWAY],
        hasDryRun: true,
        needsAgent: true,
        isHarsh: true,
        purpose: "The server hands its duties over, and returns as a replica.",
    },
    "backup take": {
        ...PLAIN,
        label: "Take a backup",
        options: [{ name: "backup", label: "Name", type: "text", hint: "before-upgrade" }],
        end: "job",
        needsAgent: true,
        purpose: "A replica's data is copied to the store. Without one it stays on its host.",
    },
    "backup prove": {
        ...PLAIN,
        label: "Prove a backup",
        end: "job",
        isOccasional: true,
        purpose: "The newest backup is restored beside a replica, compared with the master, and removed.",
    },
    "backup restore": {
        ...PLAIN,
        label: "Restore a backup",
        options: [{ name: "backup", label: "Backup", type: "backup" }, MAKE_ROOM],
        hasDryRun: true,
        end: "job",
        needsAgent: true,
        isHarsh: true,
        purpose: "The server is rebuilt from a backup in the store or on its host, and catches up.",
    },
    "server trust": {
        ...PLAIN,
        label: "Trust",
        role: "admin",
        loses: true,
        purpose: "You vouch that it has every row of the master: it may be promoted again.",
    },
    "server enrol": {
        ...PLAIN,
        label: "Register",
        role: "admin",
        isOccasional: true,
        purpose: "Regent takes a server that is new or was rebuilt by hand, or cancels its removal.",
    },
    "server rename": {
        ...PLAIN,
        label: "Rename",
        role: "admin",
        isUnjudged: true,
        options: [{ name: "name", label: "New name", type: "text", hint: "reports" }],
        purpose: "The server gets another name in Regent.",
        afterwards: "Rename it in the cluster file, each credentials file, its agent.yaml and the proxies, too.",
    },
    "server move": {
        ...PLAIN,
        label: "Change address",
        role: "admin",
        isUnjudged: true,
        options: [ADDRESS],
        purpose: "Regent and the replicas look for the server at another address.",
        afterwards: "Change the cluster file, too.",
    },
    "server remove": {
        ...PLAIN,
        label: "Remove",
        role: "admin",
        isUnjudged: true,
        isHarsh: true,
        hasDryRun: true,
        end: "removal",
        options: [
            { name: "gone", label: "It is down, and will never run again as it is", type: "flag", loses: true },
            ANYWAY,
        ],
        purpose: "Regent no longer manages the server. Its data stays.",
        afterwards: "Delete it from the cluster file, too.",
    },
    "channel heal": {
        ...PLAIN,
        label: "Close the ring",
        isOfCluster: true,
        isHarsh: true,
        hasDryRun: true,
        end: "ring",
        options: [ACCEPT_LOSS, ANYWAY],
        purpose: "The cluster is declared lost, and its ring continues without it.",
    },
    "channel return": {
        ...PLAIN,
        label: "Return to the ring",
        isOfCluster: true,
        hasDryRun: true,
        end: "ring",
        options: [
            {
                name: "policy",
                label: "Transactions that it had not sent",
                type: "choice",
                loses: true,
                choices: [
                    ["", "hold its return back"],
                    ["merge", "are merged"],
                    ["discard", "are saved and undone"],
                ],
            },
        ],
        purpose: "The cluster catches up with its ring, and then becomes writable.",
    },
};

export interface Request {
    command: string;
    cluster: string;
    server: string | null;
}

export function labelOf({ command, server }: Pick<Request, "command" | "server">): string {
    const { label, target } = OPERATIONS[command]!;
    return target && server !== null ? `${label} to ${server}` : label;
}

/** The newest first. */
export function backupsOf(cluster: Cluster | undefined, server: string | null) {
    const backups = cluster?.servers.find((s) => s.name === server)?.agent?.backups ?? [];
    return backups.concat(cluster?.backups?.backups ?? []).toSorted((a, b) => b.time.localeCompare(a.time));
}

/** The servers that were promoted by hand. */
export function promotedOf(cluster: Cluster | undefined): string[] {
    if (cluster?.state !== "promoted_by_hand") return [];
    return cluster.servers.filter((s) => s.health === "writable" && s.name !== cluster.master).map((s) => s.name);
}

/** A guess: it has the domain and the port of the other servers. */
function newAddress(name: string, cluster: Cluster | undefined): string {
    const other = cluster?.servers[0];
    if (other === undefined) return "";
    const isByName = other.address.startsWith(`${other.name}.`);
    return name + other.address.slice(isByName ? other.name.length : other.address.lastIndexOf(":"));
}

/** The parameters with which a dialogue opens. */
export function firstParams(
    request: Request,
    cluster: Cluster | undefined,
    now: Date,
): Record<string, string | number> {
    const { command, server } = request;
    const { target = "server", isOfCluster } = OPERATIONS[command]!;
    // The plan that the user has seen, and never a later one.
    if (command === "plan abort") return { token: cluster?.plan?.token ?? 0 };
    const named = { cluster: request.cluster, ...(server !== null && !isOfCluster && { [target]: server }) };
    if (command === "server add") return { ...named, address: newAddress(server ?? "", cluster) };
    if (command === "backup take") return { ...named, backup: now.toISOString().replace(/[-:]|\.\d+/g, "") };
    if (command === "backup restore") return { ...named, backup: backupsOf(cluster, server)[0]?.name ?? "" };
    const promoted = promotedOf(cluster);
    if (command === "adopt" && promoted.length === 1) return { server: promoted[0]!, ...named };
    return named;
}

/** The first option that the user must still fill in. */
export function missingOption(command: string, params: object): Option | undefined {
    return OPERATIONS[command]!.options.find(
        (o) => ["text", "promoted", "backup"].includes(o.type) && !o.isOptional && !(o.name in params),
    );
}

const ROLES: Role[] = ["viewer", "operator", "admin"];

/** Why the user cannot begin it now; "": it can be begun. */
export function obstacle(action: Action, user: User, outage: string): string {
    const needed = OPERATIONS[action.command]!.role;
    if (outage !== "") return outage;
    if (!action.possible && action.needs === undefined) return action.reason;
    return ROLES.indexOf(user.role) < ROLES.indexOf(needed) ? `This needs the role ${needed}.` : "";
}
