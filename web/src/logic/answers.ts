// The questions of `regent configure`, and the answers file that is written of them. Only the manager judges it.

export interface Question {
    key: string;
    label: string;
    hint?: string;
    /** Without them it is a text. */
    choices?: string[];
}

export const QUESTIONS: Record<string, Question[]> = {
    Database: [
        { key: "cluster", label: "Name of the cluster", hint: "Like shop" },
        { key: "flavour", label: "Flavour", choices: ["mariadb", "mysql"] },
        { key: "version", label: "Version", hint: "MariaDB: 10.11, or 11.8 on Debian 13" },
        { key: "server_tree", label: "Directory of MySQL", hint: "Unpacked, on the machine that deploys" },
    ],
    Sizes: [
        { key: "database_size", label: "Size of the database", hint: "In a year, like 50GB" },
        { key: "memory", label: "Memory", hint: "Of each database host, like 16GB" },
        { key: "workload", label: "Workload", choices: ["read-mostly", "mixed", "write-heavy"] },
    ],
    Servers: [
        { key: "durability", label: "Durability", choices: ["lossless", "prefer-lossless", "async"] },
        { key: "port", label: "Port", hint: "For SQL and replication" },
        { key: "data_dir", label: "Data directory", hint: "Never initialised if it has data" },
    ],
};

export const HOST_QUESTIONS: Question[] = [
    { key: "name", label: "Name" },
    { key: "address", label: "Address" },
    { key: "role", label: "Role", choices: ["master", "backup", "replica", "manager"] },
];

const HINTS: Record<string, string> = {
    "version mysql": "MySQL: 8.0, 8.4 or 9.x",
    "durability lossless": "Without a semi-sync replica, writes wait",
    "durability prefer-lossless": "Without a semi-sync replica, writes continue with an alarm",
    "durability async": "A failover may lose writes",
};

export type Values = Record<string, string>;

export interface Answers {
    values: Values;
    hosts: Values[];
}

export function newHost(before: Values[], role = "replica", manager = "false"): Values {
    let n = before.length + 1;
    while (before.some((host) => host.name === `db${n}`)) n++;
    return { name: `db${n}`, address: "", role, manager };
}

export function firstAnswers(): Answers {
    const hosts: Values[] = [];
    for (const role of ["master", "backup", "replica"]) hosts.push(newHost(hosts, role, "true"));
    const servers = { durability: "prefer-lossless", port: "3306", data_dir: "/var/lib/mysql" };
    return { values: { flavour: "mariadb", version: "11.8", workload: "mixed", ...servers }, hosts };
}

export function isAsked({ key }: Question, values: Values): boolean {
    return key !== "server_tree" || values.flavour === "mysql";
}

export function hintOf({ key, hint }: Question, values: Values): string | undefined {
    return HINTS[`${key} ${values[key === "version" ? "flavour" : key]}`] ?? hint;
}

/** In plain ASCII, for YAML has more characters that end a line than JSON has. */
function quoted(text = ""): string {
    const escape = (c: string) => `\\U${c.codePointAt(0)!.toString(16).padStart(8, "0")}`;
    return `"${text.trim().replace(/[^ -~]|["\\]/gu, escape)}"`;
}

/** Each value has a line of its own, so the line of a mistake names its place: "port", "hosts.2", "hosts.2.name". */
export function writeAnswers({ values, hosts }: Answers): { file: string; places: string[] } {
    const asked = Object.values(QUESTIONS).flatMap((group) => group.filter((q) => isAsked(q, values)));
    const lines = [
        ...asked.map(({ key }) => [key, `${key}: ${quoted(values[key])}`]),
        ["hosts", "hosts: ["],
        ...hosts.flatMap((host, i) => [
            [`hosts.${i}`, "  {"],
            ...Object.entries(host).map(([key, value]) => [`hosts.${i}.${key}`, `    ${key}: ${quoted(value)},`]),
            [`hosts.${i}`, "  },"],
        ]),
        ["hosts", "  ]"],
    ];
    return { file: lines.map(([, text]) => `${text}\n`).join(""), places: lines.map(([place]) => place!) };
}
