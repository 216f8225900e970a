// The open alarms.
import { urlOf } from "../data/api";
import { useQuery } from "../data/query";
import type { Alarm } from "../data/types";
import { linkTo } from "../logic/format";
import { Moment, Panel, RunbookLink, State, Table } from "./basics";

export function Alarms() {
    const { data, failure } = useQuery<{ alarms: Alarm[] }>(urlOf("alarm list"), 3000);
    if (failure !== undefined || !data?.alarms.length) return null;
    const rows = data.alarms.map((alarm) => ({
        key: alarm.id,
        cells: [
            <State state={alarm.severity} />,
            <a href={alarm.cluster ? linkTo("clusters", alarm.cluster) : linkTo("managers")}>{alarm.id}</a>,
            <Moment time={alarm.time} />,
            alarm.title || alarm.text,
            <span class="whole">
                <RunbookLink anchor={alarm.runbook} />
            </span>,
        ],
    }));
    return (
        <Panel title="Alarms">
            <Table columns={["Severity", "Alarm", "Since", "Cause", "Help"]} rows={rows} />
        </Panel>
    );
}
