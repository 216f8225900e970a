// The warning above all pages when what they show may be out of date.
import type { Query } from "../data/query";
import type { Status, User } from "../data/types";
import { clock } from "../logic/format";
import { Note, RunbookLink } from "./basics";
import { Problems } from "./problems";

/** "": the status is current. */
export function outageOf(status: Query<Status>, leader: string | null | undefined, user: User): string {
    if (status.failure?.status === 0) return `The manager ${user.manager} does not answer.`;
    if (leader === null || status.data?.stale) return `The manager ${user.manager} knows no leader.`;
    return status.failure?.error ?? "";
}

export function Outage({ outage, status }: { outage: string; status: Query<Status> }) {
    const isSilent = status.failure?.status === 0;
    const worst = status.data?.problems?.[0];
    if (!isSilent && status.data?.stale && worst !== undefined) return <Problems problems={[worst]} />;
    return (
        <Note tone="bad">
            <strong>{outage}</strong> What you see may be out of date
            {status.readAt !== undefined && !status.data?.stale && `: it is of ${clock(status.readAt)}`}.{" "}
            {isSilent ? (
                "The other managers may be at work: open one of them, or wait while this page retries."
            ) : (
                <>
                    An election takes a second. Until there is a leader, no failover is possible.{" "}
                    <RunbookLink anchor="no-quorum" />
                </>
            )}
        </Note>
    );
}
