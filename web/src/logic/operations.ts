// The changes that the dashboard offers: their words, their options, and how their end is seen.
import type { Action, Role, User } from "../data/types";

export interface Option {
    name: string;
    label: string;
    type: "text" | "flag" | "server" | "time";
    /** For a text: it is required, and this is its example. For a server: what an empty choice means. */
    hint?: string;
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
    end: "answer" | "plan" | "job" | "return";
    /** The parameter that names the server. */
    target?: "to";
    isHarsh?: boolean;
}

const TO: Option = { name: "to", label: "New master", type: "server", hint: "the best one" };
const ANYWAY: Option = { name: "anyway", label: "Continue against Regent's advice", type: "flag", loses: true };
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
        options: [
            TO,
            { name: "accept_loss", label: "Accept the loss of acknowledged writes", type: "flag", loses: true },
        ],
        purpose: "The master is replaced without its help. Its open transactions are rolled back.",
    },
    "maintenance on": {
        ...PLAIN,
        label: "Begin maintenance",
        hasDryRun: true,
        options: [
            { name: "reason", label: "Reason", type: "text", hint: "kernel update" },
            { name: "for", label: "For", type: "time" },
            ANYWAY,
        ],
        purpose: "Regent keeps its hands off, so that you can work there.",
    },
    "maintenance off": {
        ...PLAIN,
        label: "End maintenance",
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
        options: [
            ...COPY,
            { name: "discard", label: "Delete the old data first, to make room", type: "flag", loses: true },
        ],
        hasDryRun: true,
        end: "job",
        isHarsh: true,
        purpose: "The server gets a new copy of the data.",
    },
    "server add": {
        ...PLAIN,
        label: "Add server",
        role: "admin",
        hasDryRun: true,
        end: "job",
        options: [
            { name: "address", label: "Address", type: "text", hint: "db4.example:3306" },
            ...COPY,
            { name: "anyway", label: "Replace databases that the host has", type: "flag", loses: true },
        ],
        purpose: "The host gets a copy of the data, and becomes a replica.",
    },
    "server cancel": { ...PLAIN, label: "Cancel job", purpose: "The agent ends its job on this server." },
    "cluster pause": {
        ...PLAIN,
        label: "Pause",
        isHarsh: true,
        purpose: "No failover and no repair begins by itself, even if the master dies.",
    },
    "cluster resume": { ...PLAIN, label: "Resume", purpose: "Failovers and repairs begin by themselves again." },
    ack: {
        ...PLAIN,
        label: "Release brake",
        purpose: "Automatic failovers are allowed again, after too many in a row.",
    },
};

const ROLES: Role[] = ["viewer", "operator", "admin"];

/** Why the user cannot begin it now; "": it can be begun. */
export function obstacle(action: Action, user: User, outage: string): string {
    const needed = OPERATIONS[action.command]!.role;
    if (outage !== "") return outage;
    if (!action.possible && action.needs === undefined) return action.reason;
    return ROLES.indexOf(user.role) < ROLES.indexOf(needed) ? `This needs the role ${needed}.` : "";
}
