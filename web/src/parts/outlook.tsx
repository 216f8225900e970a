// What would happen if the master failed now, and why.
import { useState } from "preact/hooks";
import { urlOf } from "../data/api";
import { useQuery } from "../data/query";
import type { Cluster, Explanation, Forecast } from "../data/types";
import { count, duration, sentence } from "../logic/format";
import { isStandby } from "../logic/sites";
import { PLANS, type Tone, toneOf } from "../logic/words";
import { Facts, Pending } from "./basics";

export interface Outlook {
    tone: Tone;
    headline: string;
    text: string;
}

function protection(cluster: Cluster): string {
    const loss = cluster.possible_loss;
    if (loss === null) {
        const who = cluster.ackers.length > cluster.acks ? `${cluster.acks} of ` : "";
        return `No acknowledged write would be lost: each commit waits for ${who}${cluster.ackers.join(", ")}.`;
    }
    const why =
        cluster.durability === "async"
            ? "The cluster is asynchronous"
            : "No semi-sync replica is known to have every commit";
    return loss.transactions === null
        ? `${why}, and no working replica has a known position.`
        : `${why}: ${loss.server} lacks ${count(loss.transactions, "transaction")}, and may lack later ones.`;
}

function expectedOutage(forecast: Forecast): string {
    const over = forecast.over_budget ? ` That is over the budget of ${duration(forecast.budget_ms)}.` : "";
    return ` The expected outage is ${forecast.text}.${over}`;
}

export function outlookOf(cluster: Cluster, outage: string): Outlook {
    const { failover, plan } = cluster;
    if (outage !== "") return { tone: "plain", headline: "This may be out of date", text: outage };
    if (cluster.flavour === "ndb") {
        return { tone: "plain", headline: "NDB has no master", text: "Regent moves its channels between SQL nodes." };
    }
    if (cluster.watch) {
        const text = sentence(`If Regent managed it: ${cluster.watch.outlook}`);
        return { tone: "plain", headline: "Only watched: Regent does not fail over", text };
    }
    if (failover === null && plan !== null) {
        return {
            tone: "busy",
            headline: "Regent is at work",
            text: `${PLANS.get(plan.kind) ?? plan.kind} (plan ${plan.token}).`,
        };
    }
    if (failover === null && toneOf(cluster.state) === "bad") {
        return { tone: "bad", headline: "No failover begins by itself", text: "" };
    }
    if (failover === null) return { tone: "plain", headline: "Not known whether a failover is possible", text: "" };
    if (!failover.possible)
        return { tone: "bad", headline: "No failover is possible now", text: sentence(failover.reason) };
    if (isStandby(cluster)) {
        const text = `${failover.to} would become the head, and stay read-only: a standby site takes no writes.`;
        return { tone: "good", headline: "The head can be replaced now", text };
    }
    const { forecast } = failover;
    const text = `${failover.to} would take over. ${protection(cluster)}${forecast ? expectedOutage(forecast) : ""}`;
    if (cluster.possible_loss !== null) return { tone: "warn", headline: "A failover now may lose writes", text };
    if (forecast?.over_budget) return { tone: "warn", headline: "A failover now would be slow", text };
    return { tone: "good", headline: "Failover is possible now", text };
}

function Diagnosis({ cluster }: { cluster: string }) {
    const query = useQuery<Explanation>(urlOf("explain", { cluster }), 2000);
    if (query.data === undefined) return <Pending query={query} />;
    const { means, evidence, change, next } = query.data;
    return (
        <Facts
            rows={[
                ["Diagnosis", means],
                ["Evidence", evidence.length > 0 && <pre>{evidence.join("\n")}</pre>],
                ["What would change it", change],
                ["Regent's next step", next],
            ]}
        />
    );
}

/** What the managers see of the master now. It is read only while it is open. */
export function Evidence({ cluster, remark }: { cluster: string; remark?: string }) {
    const [isOpen, setOpen] = useState(false);
    return (
        <details onToggle={(e) => setOpen(e.currentTarget.open)}>
            <summary>What the managers see</summary>
            {remark && <p>{remark}</p>}
            {isOpen && <Diagnosis cluster={cluster} />}
        </details>
    );
}
