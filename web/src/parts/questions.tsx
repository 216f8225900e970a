// The fields of the wizard, each with the mistake that the manager has found in it.
import { useEffect, useRef } from "preact/hooks";
import {
    type Answers,
    hintOf,
    HOST_QUESTIONS,
    isAsked,
    newHost,
    type Question,
    QUESTIONS,
    type Values,
} from "../logic/answers";
import { sentence } from "../logic/format";
import { roleName } from "../logic/words";
import { Panel } from "./basics";

export interface Mistake {
    /** As writeAnswers() names it; "": none of them. */
    place: string;
    text: string;
}

export function MistakeAt({ place, mistake }: { place: string; mistake?: Mistake }) {
    if (mistake?.place !== place) return null;
    return (
        <p id="mistake" class="mistake" tabIndex={-1}>
            {sentence(mistake.text)}
        </p>
    );
}

interface AskProps {
    question: Question;
    place: string;
    values: Values;
    mistake?: Mistake;
    set: (values: Values) => void;
}

function Ask({ question, place, values, mistake, set }: AskProps) {
    const hint = hintOf(question, values);
    const isWrong = mistake?.place === place;
    // The manager names only the first mistake, but empty fields can all be shown with it.
    const isMissing = mistake !== undefined && !isWrong && !values[question.key]?.trim();
    const shared = {
        id: place,
        value: values[question.key] ?? "",
        "aria-invalid": isWrong || isMissing,
        "aria-describedby": isWrong ? "mistake" : hint && `${place}.hint`,
        onInput: (e: Event) => set({ ...values, [question.key]: (e.currentTarget as HTMLInputElement).value }),
    };
    return (
        <div class="field">
            <label for={place}>{question.label}</label>
            {question.choices ? (
                <select {...shared}>
                    {question.choices.map((choice) => (
                        <option key={choice} value={choice}>
                            {roleName(choice)}
                        </option>
                    ))}
                </select>
            ) : (
                <input {...shared} autocomplete="off" autocapitalize="off" spellcheck={false} />
            )}
            {hint && !isWrong && (
                <small id={`${place}.hint`} class="faint">
                    {hint}
                </small>
            )}
            {isMissing && <small class="missing">This is needed, too.</small>}
            <MistakeAt place={place} mistake={mistake} />
        </div>
    );
}

/** 'set' without a host removes it. */
function HostRow({
    i,
    host,
    mistake,
    set,
}: {
    i: number;
    host: Values;
    mistake?: Mistake;
    set: (host?: Values) => void;
}) {
    const isOnlyManager = host.role === "manager";
    return (
        <div class="host" role="group" aria-label={`Host ${i + 1}`}>
            {HOST_QUESTIONS.map((q) => (
                <Ask key={q.key} question={q} place={`hosts.${i}.${q.key}`} values={host} mistake={mistake} set={set} />
            ))}
            <label class="flag">
                <input
                    type="checkbox"
                    checked={isOnlyManager || host.manager === "true"}
                    disabled={isOnlyManager}
                    onChange={(e) => set({ ...host, manager: String(e.currentTarget.checked) })}
                />
                Runs a manager
            </label>
            <button type="button" class="quiet" aria-label={`Remove host ${i + 1}`} onClick={() => set()}>
                Remove
            </button>
            <MistakeAt place={`hosts.${i}`} mistake={mistake} />
        </div>
    );
}

function Hosts({ hosts, mistake, set }: { hosts: Values[]; mistake?: Mistake; set: (hosts: Values[]) => void }) {
    const adder = useRef<HTMLButtonElement>(null);
    const rowsN = useRef(hosts.length);
    // The keyboard goes on in the new row, and is not lost with a removed one.
    useEffect(() => {
        if (hosts.length > rowsN.current) document.getElementById(`hosts.${hosts.length - 1}.name`)?.focus();
        if (hosts.length < rowsN.current) adder.current?.focus();
        rowsN.current = hosts.length;
    }, [hosts.length]);
    const setRow = (i: number, row?: Values) => set(hosts.flatMap((host, k) => (k !== i ? [host] : row ? [row] : [])));
    return (
        <Panel title="Hosts">
            <p class="faint">
                An address is an IP address or a name in DNS. The backup master takes over first. A host of the role
                manager has no database. A failover is quickest when no manager is lost with the master.
            </p>
            {hosts.map((host, i) => (
                <HostRow key={i} i={i} host={host} mistake={mistake} set={(row) => setRow(i, row)} />
            ))}
            <MistakeAt place="hosts" mistake={mistake} />
            <div>
                <button type="button" ref={adder} onClick={() => set([...hosts, newHost(hosts)])}>
                    One more host
                </button>
            </div>
        </Panel>
    );
}

export function Questions({
    answers,
    mistake,
    change,
}: {
    answers: Answers;
    mistake?: Mistake;
    change: (answers: Answers) => void;
}) {
    const { values, hosts } = answers;
    const set = (next: Values) => change({ values: next, hosts });
    return (
        <>
            <div class="questions">
                {Object.entries(QUESTIONS).map(([title, group]) => (
                    <Panel key={title} title={title}>
                        {group
                            .filter((q) => isAsked(q, values))
                            .map((q) => (
                                <Ask
                                    key={q.key}
                                    question={q}
                                    place={q.key}
                                    values={values}
                                    mistake={mistake}
                                    set={set}
                                />
                            ))}
                    </Panel>
                ))}
            </div>
            <Hosts hosts={hosts} mistake={mistake} set={(next) => change({ values, hosts: next })} />
        </>
    );
}
