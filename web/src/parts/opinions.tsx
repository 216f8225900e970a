// The incidents of a watched cluster: what Regent would have done, beside what happened.
import { urlOf } from "../data/api";
import { useQuery } from "../data/query";
import type { Opinion } from "../data/types";
import { Moment, Panel, Pending, Table } from "./basics";

export function OpinionsPanel({ cluster }: { cluster: string }) {
    const query = useQuery<{ incidents: Opinion[] }>(urlOf("cluster opinions", { cluster }), 2000);
    const rows = query.data?.incidents.map((one) => ({
        key: one.began,
        cells: [<Moment time={one.began} />, one.master, one.opinion, one.why, one.outcome],
    }));
    return (
        <Panel title="What Regent would have done">
            {rows === undefined && <Pending query={query} />}
            {rows?.length === 0 && <p class="faint">No incident since the cluster is watched.</p>}
            {!!rows?.length && <Table columns={["Began", "Master", "Regent", "Why", "What happened"]} rows={rows} />}
        </Panel>
    );
}
