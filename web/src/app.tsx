// The frame of all pages: login, navigation, and the warning when what is shown may be out of date.
import { useEffect, useRef, useState } from "preact/hooks";
import { get, hasToken, login, setToken, urlOf } from "./data/api";
import { LiveContext } from "./data/live";
import { type Query, useQuery } from "./data/query";
import { useStream } from "./data/stream";
import type { Status, User } from "./data/types";
import { clock, linkTo } from "./logic/format";
import { toneOf } from "./logic/words";
import { ClusterPage } from "./pages/cluster";
import { ClustersPage } from "./pages/clusters";
import { ConfigurePage } from "./pages/configure";
import { EventsPage } from "./pages/events";
import { HostsPage } from "./pages/hosts";
import { IncidentPage, IncidentsPage } from "./pages/incidents";
import { LoginPage } from "./pages/login";
import { ManagersPage } from "./pages/managers";
import { ManualPage } from "./pages/manual";
import { ScalePage } from "./pages/scale";
import { Missing, Note } from "./parts/basics";
import { Dialogues } from "./parts/dialogue";
import { ThemeButton } from "./parts/theme";

const PAGES = [
    ["clusters", "Clusters"],
    ["incidents", "Incidents"],
    ["events", "Events"],
    ["hosts", "Host Management"],
    ["scale", "Scale"],
    ["managers", "Managers"],
    ["configure", "New Cluster"],
    ["manual", "Manual"],
] as const;

function readPath(): string[] {
    try {
        const path = location.hash.split("/").slice(1).filter(Boolean).map(decodeURIComponent);
        return path.length > 0 ? path : ["clusters"];
    } catch {
        return [location.hash];
    }
}

function usePath(): string[] {
    const [path, setPath] = useState(readPath);
    useEffect(() => {
        const follow = () => setPath(readPath());
        addEventListener("hashchange", follow);
        return () => removeEventListener("hashchange", follow);
    }, []);
    return path;
}

function Page({ path }: { path: string[] }) {
    const [page, name, server] = path;
    if (page === "clusters") return name ? <ClusterPage key={name} name={name} chosen={server} /> : <ClustersPage />;
    if (page === "incidents") return name ? <IncidentPage id={Number(name)} /> : <IncidentsPage />;
    if (page === "events") return <EventsPage />;
    if (page === "hosts") return <HostsPage />;
    if (page === "scale") return <ScalePage />;
    if (page === "managers") return <ManagersPage />;
    if (page === "configure") return <ConfigurePage />;
    if (page === "manual") return <ManualPage path={path.slice(1)} />;
    return <Missing>There is no such page.</Missing>;
}

function Header({ user, page, logOut }: { user: User; page?: string; logOut: () => void }) {
    return (
        <header class="top">
            <a class="brand" href={linkTo("clusters")}>
                <img src="icon.svg" alt="" width="26" height="26" />
                Regent
            </a>
            <nav aria-label="Pages">
                {PAGES.map(([name, label]) => (
                    <a key={name} href={linkTo(name)} aria-current={name === page ? "page" : undefined}>
                        {label}
                    </a>
                ))}
            </nav>
            <div class="account">
                <span>
                    {user.user} <span class="faint">({user.role})</span>
                </span>
                <ThemeButton />
                {hasToken() && (
                    <button class="quiet" onClick={logOut}>
                        Log out
                    </button>
                )}
            </div>
        </header>
    );
}

function outageOf(status: Query<Status>, leader: string | null | undefined, user: User): string {
    if (status.failure?.status === 0) return `The manager ${user.manager} does not answer.`;
    if (leader === null || status.data?.stale) return `The manager ${user.manager} knows no leader.`;
    return status.failure?.error ?? "";
}

function Outage({ outage, status }: { outage: string; status: Query<Status> }) {
    const advice =
        status.failure?.status === 0
            ? "The other managers may be at work: open the dashboard of one of them, or wait while this page retries."
            : "An election takes a second. If this stays, no failover is possible until a majority of the managers " +
              "run and reach each other.";
    return (
        <Note tone="bad">
            <strong>{outage}</strong> What you see may be out of date
            {status.readAt !== undefined && !status.data?.stale && `: it is of ${clock(status.readAt)}`}. {advice}
        </Note>
    );
}

/** For a screen reader, and for the title of a tab in the background. */
function troubleOf(status: Status | undefined): string[] {
    const troubled = status?.clusters.filter((c) => toneOf(c.state) !== "good") ?? [];
    return troubled.map((c) => `${c.name}: ${c.state.replaceAll("_", " ")}`);
}

function Dashboard({ user, logOut }: { user: User; logOut: () => void }) {
    const path = usePath();
    const status = useQuery<Status>(urlOf("status"), 1000);
    const { events, leader } = useStream();
    const outage = outageOf(status, leader, user);
    const trouble = troubleOf(status.data);
    const main = useRef<HTMLElement>(null);
    const place = path.slice(0, 2).join("/");
    const firstPlace = useRef(place);
    useEffect(() => {
        if (firstPlace.current === place) return;
        firstPlace.current = "";
        scrollTo(0, 0);
        main.current?.focus({ preventScroll: true });
    }, [place]);
    useEffect(() => {
        const mark = outage !== "" ? "(?) " : trouble.length > 0 ? `(${trouble.length}) ` : "";
        document.title = `${mark}${main.current?.querySelector("h1")?.textContent ?? "Dashboard"} · Regent`;
    });
    return (
        <>
            <button class="skip" onClick={() => main.current?.focus()}>
                Skip to the content
            </button>
            <Header user={user} page={path[0]} logOut={logOut} />
            <div role="alert" class="outage">
                {outage !== "" && <Outage outage={outage} status={status} />}
            </div>
            <main ref={main} tabIndex={-1} class={outage !== "" ? "stale" : ""}>
                <p role="status" class="unseen">
                    {trouble.join("; ") || (status.data && outage === "" && "All clusters are ok")}
                </p>
                {status.data === undefined ? (
                    <p class="faint">Reading the status…</p>
                ) : (
                    <LiveContext.Provider value={{ user, status: status.data, events, outage }}>
                        <Dialogues>
                            <Page path={path} />
                        </Dialogues>
                    </LiveContext.Provider>
                )}
            </main>
        </>
    );
}

export function App() {
    // undefined: not known yet. A client certificate, or the token of this tab, needs no form.
    const [user, setUser] = useState<User | null>();
    const [notice, setNotice] = useState("");
    const logOut = (why: string) => {
        setToken("");
        setNotice(why);
        setUser(null);
    };
    useEffect(() => {
        void get<User>(urlOf("whoami")).then((answer) => setUser(answer.isOk ? (answer.body as User) : null));
    }, []);
    useEffect(() => {
        const onRefused = () => user && logOut("Your login is no longer valid.");
        login.addEventListener("refused", onRefused);
        return () => login.removeEventListener("refused", onRefused);
    }, [user]);
    if (user === undefined) return <p class="faint waiting">Regent</p>;
    if (user === null) return <LoginPage notice={notice} onLogin={setUser} />;
    return <Dashboard user={user} logOut={() => logOut("")} />;
}
