// "Add host": `regent host add` on the host of this manager. Its dry run first, then its progress.
import { useEffect, useRef, useState } from "preact/hooks";
import { newKey, post, urlOf } from "../data/api";
import { useLive } from "../data/live";
import { announceChange, type Query, useQuery } from "../data/query";
import type { HostProgress, HostRun } from "../data/types";
import { linkTo, sentence } from "../logic/format";
import { Note } from "./basics";
import { Modal } from "./modal";

function hasSucceeded(run: HostRun | undefined): boolean {
    return run?.exit_code === 0;
}

function nameOf({ host }: HostRun): string {
    return host.split(/[=.]/)[0]!;
}

function outcomeOf(run: HostRun): string {
    const name = nameOf(run);
    if (run.state === "running") return `${name} is being ${run.dry_run ? "checked" : "installed"}…`;
    if (run.state === "unknown") return "The outcome is not known: see journalctl -t regent-host-add.";
    if (run.dry_run) return hasSucceeded(run) ? `${name} can be added.` : "Not possible.";
    if (hasSucceeded(run)) return `Done. ${name} has its server and its agent.`;
    return `${name} was not added. Remove the cause and add it again: that continues the work.`;
}

/** A host may replace that of a server which the cluster has. */
function NextStep({ run }: { run: HostRun }) {
    const name = nameOf(run);
    const cluster = useLive().status.clusters.find((c) => c.name === run.cluster);
    if (cluster?.servers.some((server) => server.name === name)) {
        return (
            <>
                If it has no data yet, rebuild it on <a href={linkTo("clusters", run.cluster, name)}>its page</a>.
            </>
        );
    }
    return <>With "Add server" on this page it gets its data, and joins {run.cluster}.</>;
}

function RunView({ run }: { run: HostRun }) {
    const output = useRef<HTMLPreElement>(null);
    const isAtEnd = useRef(true);
    useEffect(() => {
        if (isAtEnd.current) output.current?.scrollTo(0, output.current.scrollHeight);
    }, [run.output]);
    const onScroll = ({ currentTarget: e }: { currentTarget: HTMLElement }) =>
        (isAtEnd.current = e.scrollHeight - e.scrollTop - e.clientHeight < 30);
    const isRunning = run.state === "running";
    return (
        <>
            <div role="status">
                <Note tone={isRunning ? "busy" : hasSucceeded(run) ? "good" : "bad"}>
                    {outcomeOf(run)} {hasSucceeded(run) && !run.dry_run && <NextStep run={run} />}
                </Note>
            </div>
            {isRunning && !run.dry_run && run.steps_total > 0 && (
                <progress aria-label="Steps" value={run.steps_done} max={run.steps_total} />
            )}
            {run.output !== "" && (
                <pre ref={output} class="output" tabIndex={0} role="region" aria-label="Output" onScroll={onScroll}>
                    {run.cut && "…\n"}
                    {run.output}
                </pre>
            )}
        </>
    );
}

interface Wish {
    cluster: string;
    name: string;
    address: string;
}

function paramsOf({ cluster, name, address }: Wish) {
    return { cluster, host: name.trim() === "" ? address.trim() : `${name.trim()}=${address.trim()}` };
}

function Fields({ wish, set }: { wish: Wish; set: (wish: Wish) => void }) {
    const { clusters } = useLive().status;
    const bind = (key: keyof Wish) => ({
        value: wish[key],
        onInput: (e: Event) => set({ ...wish, [key]: (e.currentTarget as HTMLInputElement).value }),
    });
    const plain = { autocomplete: "off", autocapitalize: "off", spellcheck: false } as const;
    return (
        <div class="fields three">
            <label class="field">
                Cluster
                <select {...bind("cluster")}>
                    {clusters.map((c) => (
                        <option key={c.name}>{c.name}</option>
                    ))}
                </select>
            </label>
            <label class="field">
                Name
                <input {...bind("name")} {...plain} placeholder="for example db5" />
            </label>
            <label class="field">
                Address
                <input {...bind("address")} {...plain} placeholder="IP address or DNS name" required />
            </label>
        </div>
    );
}

/** The run that this dialogue has begun, or was opened for. It stays when the manager goes on to another. */
function useRun(query: Query<HostProgress>, first: HostRun | undefined) {
    const [run, setRun] = useState(first);
    const [error, setError] = useState("");
    const [isSending, setSending] = useState(false);
    const latest = query.data?.run;
    useEffect(() => {
        if (latest && latest.id === run?.id) setRun(latest);
    }, [latest]);

    async function begin(wish: Wish, key?: string) {
        setSending(true);
        const answer = await post<HostProgress>("host add", { ...paramsOf(wish), dry_run: key === undefined }, key);
        setSending(false);
        setError(answer.error);
        // After a refusal or a lost answer, the dry run still counts, and so does its key.
        if (answer.isOk || key === undefined) setRun(answer.body.run ?? undefined);
        announceChange();
    }
    return { run, error, isSending, begin };
}

function Form({ query, shown, close }: { query: Query<HostProgress>; shown?: HostRun; close: () => void }) {
    const { status, outage } = useLive();
    const [wish, setWish] = useState({ cluster: status.clusters[0]?.name ?? "", name: "", address: "" });
    const { run, error, isSending, begin } = useRun(query, shown);
    const key = useRef("");
    const closer = useRef<HTMLButtonElement>(null);
    const isAsking = run?.dry_run !== false;
    useEffect(() => void (isAsking || closer.current?.focus()), [isAsking]);
    const { cluster, host } = paramsOf(wish);
    const own = !isAsking || (run?.cluster === cluster && run.host === host) ? run : undefined;
    const isBusy = isSending || run?.state === "running";
    const check = (event: Event) => {
        event.preventDefault();
        key.current = newKey();
        if (!isBusy) void begin(wish);
    };
    return (
        <form class="stack" onSubmit={check}>
            {isAsking && (
                <>
                    <p>A host with sshd gets the database server and the agent, like the other hosts of the cluster.</p>
                    <Fields wish={wish} set={setWish} />
                    <h3>Dry run: nothing has changed yet</h3>
                    {!own && <p class="faint">"Check" looks at the host over SSH.</p>}
                </>
            )}
            {own && <RunView run={own} />}
            {own?.state === "running" && query.data?.run?.id !== own.id && !isSending && <Lost />}
            {(error || outage) && (
                <div role="alert">
                    <Note tone="bad">{sentence(error || outage)}</Note>
                </div>
            )}
            <footer>
                {!isAsking && <span class="faint">Closing this window stops nothing.</span>}
                <button ref={closer} type="button" onClick={close}>
                    {isAsking ? "Cancel" : "Close"}
                </button>
                {isAsking && (
                    <>
                        <button aria-disabled={isBusy}>Check</button>
                        <button
                            type="button"
                            class="primary"
                            disabled={isBusy || !hasSucceeded(own) || outage !== ""}
                            onClick={() => begin(wish, key.current)}
                        >
                            Add host now
                        </button>
                    </>
                )}
            </footer>
        </form>
    );
}

/** Late, for the query needs a moment to hear of a new run. */
function Lost() {
    const [isDue, setDue] = useState(false);
    useEffect(() => {
        const timer = setTimeout(() => setDue(true), 3000);
        return () => clearTimeout(timer);
    }, []);
    if (!isDue) return null;
    return (
        <Note tone="warn">
            The manager no longer knows this run: see <code>journalctl -t regent-host-add</code> on its host.
        </Note>
    );
}

/** 'why': what keeps it from being used. */
function Offer({ why, open }: { why: string; open?: () => void }) {
    const { clusters } = useLive().status;
    return (
        <>
            <div class="action">
                <button aria-disabled={why !== ""} aria-describedby="add-host" onClick={() => why === "" && open?.()}>
                    Add host
                </button>
                <span id="add-host" class="faint">
                    {sentence(why || "Installs the database server and the agent on a new host, over SSH")}
                </span>
            </div>
            {open === undefined && (
                <>
                    <p>The command line does the same, wherever the SSH key for the hosts is:</p>
                    <pre>
                        regent host add NAME=ADDRESS --cluster {clusters.length === 1 ? clusters[0]!.name : "CLUSTER"}
                    </pre>
                </>
            )}
        </>
    );
}

function ForAdmin() {
    const { status, outage } = useLive();
    const query = useQuery<HostProgress>(urlOf("host progress"), 1000);
    const [opened, setOpened] = useState<{ shown?: HostRun }>();
    const last = query.data?.run?.dry_run === false ? query.data.run : undefined;
    const isOff = query.data?.possible === false;
    const why =
        outage ||
        (query.data?.reason ?? query.failure?.error ?? "Reading…") ||
        (status.clusters.length === 0 ? "There is no cluster yet" : "") ||
        (last?.state === "running" ? "One host at a time" : "");
    return (
        <>
            <Offer why={why} open={isOff ? undefined : () => setOpened({})} />
            {last && (
                <div class="action">
                    <button onClick={() => setOpened({ shown: last })}>Show progress</button>
                    <span>
                        {outcomeOf(last)} <span class="faint">Begun by {last.user}.</span>
                    </span>
                </div>
            )}
            {opened && (
                <Modal title="Add host" onClose={() => setOpened(undefined)}>
                    {(close) => <Form query={query} shown={opened.shown} close={close} />}
                </Modal>
            )}
        </>
    );
}

export function AddHost() {
    return useLive().user.role === "admin" ? <ForAdmin /> : <Offer why="This needs the role admin" />;
}
