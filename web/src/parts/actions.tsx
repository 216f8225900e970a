// What can be done now, as the leader judges it; and why not the rest.
import { useContext, useId } from "preact/hooks";
import { urlOf } from "../data/api";
import { useLive } from "../data/live";
import { type Query, useQuery } from "../data/query";
import type { Action } from "../data/types";
import { sentence } from "../logic/format";
import { obstacle, OPERATIONS } from "../logic/operations";
import { Pending } from "./basics";
import { OpenDialogue } from "./dialogue";

export type Actions = Query<{ actions: Action[] }>;

export function useActions(cluster: string): Actions {
    return useQuery(urlOf("actions", { cluster }), 2000);
}

/** Each undoes another, or ends something, and is shown only when there is something to end. */
const ENDINGS = ["maintenance off", "cluster resume", "ack", "server cancel"];

/** A button that cannot be used can still be reached, so that a screen reader reads why. */
export function ActionButton({ cluster, action }: { cluster: string; action: Action }) {
    const { user, outage } = useLive();
    const open = useContext(OpenDialogue);
    const id = useId();
    const { label, purpose, target } = OPERATIONS[action.command]!;
    const why = obstacle(action, user, outage);
    const text = why || (action.needs !== undefined ? `Only with a loss: ${action.reason}` : purpose);
    return (
        <div class="action">
            <button
                aria-disabled={why !== ""}
                aria-describedby={id}
                onClick={() => why === "" && open({ command: action.command, cluster, server: action.server })}
            >
                {label}
                {target && action.server !== null && ` to ${action.server}`}
            </button>
            <span id={id} class="faint">
                {sentence(text)}
            </span>
        </div>
    );
}

export function ActionList({ cluster, server, query }: { cluster: string; server: string | null; query: Actions }) {
    if (query.data === undefined) return <Pending query={query} />;
    const shown = query.data.actions.filter(
        (a) =>
            a.server === server &&
            a.command in OPERATIONS &&
            a.command !== "server add" &&
            (a.possible || !ENDINGS.includes(a.command)),
    );
    return (
        <>
            {shown.map((action) => (
                <ActionButton key={action.command} cluster={cluster} action={action} />
            ))}
        </>
    );
}
