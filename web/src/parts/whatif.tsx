// What the loss of each host and each zone would do to a cluster.
import { useState } from "preact/hooks";
import { urlOf } from "../data/api";
import { useQuery } from "../data/query";
import type { WhatIf, WhatIfCase } from "../data/types";
import type { Tone } from "../logic/words";
import { Badge, Note, Panel, Pending, Table } from "./basics";

const TONES: Record<WhatIfCase["writes"], Tone> = {
    continue: "good",
    pause: "busy",
    stall: "bad",
    stop: "bad",
    unknown: "plain",
};

function cellsOf(one: WhatIfCase, votersN: number) {
    const lost = [...one.servers, ...one.managers].join(", ");
    const voters = `${one.voters_left} of ${votersN}`;
    return [
        one.kind === "zone" ? `zone ${one.name} (${lost})` : lost,
        one.master ?? "none",
        <Badge tone={TONES[one.writes]}>{one.writes}</Badge>,
        one.may_lose ? <Badge tone="bad">possible</Badge> : "none",
        one.majority ? voters : <Badge tone="bad">{voters}: no majority</Badge>,
        one.text,
    ];
}

function Cases({ cluster }: { cluster: string }) {
    const query = useQuery<WhatIf>(urlOf("whatif", { cluster }), 5000);
    const answer = query.data?.clusters?.[0];
    if (answer === undefined || query.failure !== undefined) return <Pending query={query} />;
    const outcome = answer.standby ? ["Head", "Replication"] : ["Master", "Writes"];
    const rows = answer.cases.map((one, i) => ({ key: String(i), cells: cellsOf(one, answer.voters) }));
    return (
        <>
            {rows.length > 0 && (
                <Table columns={["Without", ...outcome, "Data loss", "Managers", "Details"]} rows={rows} />
            )}
            {answer.notes.map((text) => (
                <Note key={text} tone="plain">
                    {text}
                </Note>
            ))}
        </>
    );
}

/** Each read runs the planner on the leader, so it is read only while it is open. */
export function WhatIfPanel({ cluster }: { cluster: string }) {
    const [isOpen, setOpen] = useState(false);
    return (
        <Panel title="What if">
            <details onToggle={(e) => setOpen(e.currentTarget.open)}>
                <summary>The loss of each host and each zone</summary>
                {isOpen && <Cases cluster={cluster} />}
            </details>
        </Panel>
    );
}
