// What a change would do, or why it is refused.
import type { Answer } from "../data/api";
import type { DryRun, StepDetail } from "../data/types";
import { count, sentence } from "../logic/format";
import { Note, Table } from "./basics";

function Step({ code, label, text }: StepDetail) {
    if (code === "warning" || code === "loss_accepted") return <li class="bad">{label + text}</li>;
    return (
        <li>
            {label !== "" && <strong>{label}</strong>}
            {text}
        </li>
    );
}

function Details({ candidates, sql }: DryRun) {
    const rows = candidates?.map((c) => ({ key: c.server, cells: [c.server, c.rank ?? "none", c.reason] })) ?? [];
    return (
        <>
            {rows.length > 0 && (
                <details>
                    <summary>{count(rows.length, "candidate")}</summary>
                    <Table columns={["Server", "Rank", "Why"]} rows={rows} />
                </details>
            )}
            {sql !== undefined && sql.length > 0 && (
                <details>
                    <summary>SQL for each server</summary>
                    <pre>{sql.map((one) => [`-- ${one.server}`, ...one.statements].join("\n")).join("\n\n")}</pre>
                </details>
            )}
        </>
    );
}

/** 'missing': the label of a field that has to be filled first. */
export function DryRunView({ answer, missing }: { answer?: Answer<DryRun>; missing?: string }) {
    const steps = answer?.body.step_details?.filter((step) => step.code !== "refused") ?? [];
    const refusal = steps.map((step) => step.label + step.text).join("; ");
    return (
        <section class="dry-run">
            <h3>Dry run: nothing has changed yet</h3>
            <div aria-live="polite">
                {answer === undefined && <p class="faint">{missing ? `Fill in "${missing}" to see it.` : "Asking…"}</p>}
                {answer?.isOk === false && (
                    <Note tone="bad">
                        <strong>Not possible.</strong> {sentence(refusal || answer.error)}
                    </Note>
                )}
                {answer?.isOk && (
                    <ul class="steps">
                        {steps.map((step, i) => (
                            <Step key={i} {...step} />
                        ))}
                    </ul>
                )}
            </div>
            <Details {...answer?.body} />
        </section>
    );
}
