// What can be done now, as the leader judges it; and why not the rest.
import { useContext, useId } from "preact/hooks";
import { urlOf } from "../data/api";
import { useLive } from "../data/live";
import { type Query, useQuery } from "../data/query";
import type { Action, Cluster } from "../data/types";
import { sentence } from "../logic/format";
import { labelOf, obstacle, OPERATIONS, promotedOf } from "../logic/operations";
import { Pending } from "./basics";
import { OpenDialogue } from "./dialogue";

export type Actions = Query<{ actions: Action[] }>;

export function useActions(cluster: string): Actions {
    return useQuery(urlOf("actions", { cluster }), 2000);
}

/** A button that cannot be used can still be reached, so that a screen reader reads why. */
export function ActionButton({ cluster, action }: { cluster: string; action: Action }) {
    const { user, outage } = useLive();
    const open = useContext(OpenDialogue);
    const id = useId();
    const { purpose } = OPERATIONS[action.command]!;
    const why = obstacle(action, user, outage);
    const text = why || (action.needs !== undefined ? `Only with a loss: ${action.reason}` : purpose);
    return (
        <div class="action">
            <button
                aria-disabled={why !== ""}
                aria-describedby={id}
                onClick={() => why === "" && open({ command: action.command, cluster, server: action.server })}
            >
                {labelOf(action)}
            </button>
            <span id={id} class="faint">
                {sentence(text)}
            </span>
        </div>
    );
}

interface ListProps {
    cluster: Cluster;
    server: string | null;
    commands: string[];
    query: Actions;
}

function findAction(command: string, { cluster, server, query }: ListProps): Action[] {
    const { isOfCluster, isUnjudged, isOccasional, needsAgent } = OPERATIONS[command]!;
    const subject = isOfCluster ? null : server;
    // The leader judges a request that names no server, and refuses that one when several were promoted.
    const needsChoice = command === "adopt" && promotedOf(cluster).length > 1;
    if (isUnjudged || needsChoice) return [{ command, server: subject, possible: true, reason: "" }];
    const action = query.data?.actions.find((a) => a.command === command && a.server === subject);
    if (action === undefined || (isOccasional && !action.possible && action.needs === undefined)) return [];
    const hasAgent = cluster.servers.some((s) => s.agent !== undefined && (server === null || s.name === server));
    return [needsAgent && !hasAgent ? { ...action, reason: "This needs an agent on the host" } : action];
}

export function ActionList(props: ListProps) {
    const { outage } = useLive();
    if (outage !== "") return <p class="faint">Nothing can be done here until the managers work again.</p>;
    if (props.query.data === undefined) return <Pending query={props.query} />;
    const shown = props.commands.flatMap((command) => findAction(command, props));
    return (
        <div class="actions">
            {shown.map((action) => (
                <ActionButton key={action.command} cluster={props.cluster.name} action={action} />
            ))}
        </div>
    );
}
