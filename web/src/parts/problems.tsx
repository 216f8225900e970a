// A problem as a banner: what is wrong, what Regent does about it, and the one next step.
import { useContext } from "preact/hooks";
import { useLive } from "../data/live";
import type { Cluster, Problem } from "../data/types";
import { linkTo, sentence } from "../logic/format";
import { labelOf, obstacle, OPERATIONS, type Request } from "../logic/operations";
import { conditionOf } from "../logic/problems";
import { toneOf } from "../logic/words";
import { Badge, RunbookLink } from "./basics";
import { OpenDialogue } from "./dialogue";
import { Evidence } from "./outlook";

export function Condition({ cluster }: { cluster: Cluster }) {
    const { text, tone } = conditionOf(cluster);
    return useLive().outage === "" ? <Badge tone={tone}>{text}</Badge> : <Badge tone="plain">not known</Badge>;
}

export function StepButton({ request }: { request: Request }) {
    const { user, outage } = useLive();
    const open = useContext(OpenDialogue);
    const why = obstacle({ ...request, possible: true, reason: "" }, user, outage);
    return (
        <>
            <button class="primary" disabled={why !== ""} onClick={() => open(request)}>
                {labelOf(request)}
            </button>
            {why !== "" && <span class="faint">{why}</span>}
        </>
    );
}

/** A step that is no change: something to read, or a command for which the API has no route. */
function ByHand({ problem: { action, command }, cluster }: { problem: Problem; cluster?: string }) {
    if (cluster && action?.operation === "explain") return <Evidence cluster={cluster} />;
    if (cluster && action?.operation === "server show" && action.server)
        return <a href={linkTo("clusters", cluster, action.server)}>Details of {action.server}</a>;
    return command ? <pre>{command}</pre> : null;
}

function Banner({ problem, cluster }: { problem: Problem; cluster?: string }) {
    const { what, doing, next, action } = problem;
    const hasButton = cluster !== undefined && action !== null && action.operation in OPERATIONS;
    return (
        <div class={`note problem ${toneOf(problem.severity)}`}>
            <div>
                <p>
                    <strong>{sentence(what)}</strong> {sentence(doing ?? "")}
                </p>
                <p>
                    {next === null ? (
                        "Nothing to do."
                    ) : (
                        <>
                            <b>Next:</b> {sentence(next)}
                        </>
                    )}
                </p>
                {!hasButton && <ByHand problem={problem} cluster={cluster} />}
            </div>
            <div class="buttons">
                {hasButton && <StepButton request={{ command: action.operation, cluster, server: action.server }} />}
                <RunbookLink anchor={problem.runbook} />
            </div>
        </div>
    );
}

/** Without a cluster they are those of the managers. */
export function Problems({ problems = [], cluster }: { problems?: Problem[]; cluster?: string }) {
    return (
        <>
            {problems.map((problem, i) => (
                <Banner key={`${problem.code} ${problem.server} ${i}`} problem={problem} cluster={cluster} />
            ))}
        </>
    );
}
