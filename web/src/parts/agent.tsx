// What an agent reports of itself and of its disk.
import type { Agent } from "../data/types";
import { duration, size } from "../logic/format";
import { Badge } from "./basics";

/** As the alarm `disk`. */
const LOW_SHARE = 0.1;

export function Disk({ agent }: { agent: Agent }) {
    if (agent.disk_bytes === 0) return <span class="faint">not known</span>;
    return (
        <>
            <meter
                aria-label="Disk in use"
                max={agent.disk_bytes}
                value={agent.disk_bytes - agent.free_bytes}
                high={agent.disk_bytes * (1 - LOW_SHARE)}
                optimum={0}
            />
            <div>
                {size(agent.free_bytes)} free of {size(agent.disk_bytes)}
            </div>
            <div class="faint">data: {size(agent.data_bytes)}</div>
        </>
    );
}

export function AgentState({ agent }: { agent?: Agent }) {
    if (agent === undefined) return <Badge tone="plain">no agent</Badge>;
    return (
        <>
            {agent.connected ? (
                <Badge tone="good">connected</Badge>
            ) : (
                <Badge tone="bad">silent for {duration(agent.age_ms)}</Badge>
            )}
            <div class="faint">version {agent.version}</div>
        </>
    );
}
