// The frame of all pages: login, navigation, and the warning when what is shown may be out of date.
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { get, hasToken, login, setToken, urlOf } from "./data/api";
import { LiveContext } from "./data/live";
import { type Query, useQuery } from "./data/query";
import { useStream } from "./data/stream";
import type { Status, User } from "./data/types";
import { linkTo } from "./logic/format";
import { summaryOf } from "./logic/problems";
import { ClusterPage } from "./pages/cluster";
import { ClustersPage } from "./pages/clusters";
import { ConfigurePage } from "./pages/configure";
import { EventsPage } from "./pages/events";
import { HostsPage } from "./pages/hosts";
import { IncidentPage, IncidentsPage } from "./pages/incidents";
import { LoginPage } from "./pages/login";
import { ManagersPage } from "./pages/managers";
import { ManualPage } from "./pages/manual";
import { ServerPage } from "./pages/server";
import { Missing, Note } from "./parts/basics";
import { Dialogues } from "./parts/dialogue";
import { Outage, outageOf } from "./parts/outage";
import { ThemeButton } from "./parts/theme";

const PAGES = [
    ["clusters", "Clusters"],
    ["incidents", "Incidents"],
    ["events", "Events"],
    ["hosts", "Hosts"],
    ["managers", "Managers"],
    ["manual", "Manual"],
] as const;

function readPath(): string[] {
    try {
        const path = location.hash.split("/").slice(1).filter(Boolean).map(decodeURIComponent);
        if (path[0] === "scale") return ["hosts"]; // For old bookmarks.
        return path.length > 0 ? path : ["clusters"];
    } catch {
        return [location.hash];
    }
}

function usePath(): string[] {
    const [path, setPath] = useState(readPath);
    // Not useEffect, which runs after the first paint and would miss a change of the address until then.
    useLayoutEffect(() => {
        const follow = () => setPath(readPath());
        addEventListener("hashchange", follow);
        return () => removeEventListener("hashchange", follow);
    }, []);
    return path;
}

function Page({ path }: { path: string[] }) {
    const [page, name, server] = path;
    if (page === "clusters" && name && server)
        return <ServerPage key={path.join("/")} clusterName={name} name={server} />;
    if (page === "clusters") return name ? <ClusterPage key={name} name={name} /> : <ClustersPage />;
    if (page === "incidents") return name ? <IncidentPage id={Number(name)} /> : <IncidentsPage />;
    if (page === "events") return <EventsPage />;
    if (page === "hosts") return <HostsPage />;
    if (page === "managers") return <ManagersPage />;
    if (page === "configure") return <ConfigurePage />;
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

/** For a screen reader, and for the title of a tab in the background. */
function stateOf(status: Query<Status>, outage: string): string {
    if (status.failure?.status === 0) return "no connection";
    if (status.data === undefined || (outage !== "" && !status.data.stale)) return "state not known";
    return summaryOf(status.data);
}

function Dashboard({ user, logOut }: { user: User; logOut: () => void }) {
    const path = usePath();
    const status = useQuery<Status>(urlOf("status"), 1000);
    const { events, leader, refusal } = useStream();
    const outage = outageOf(status, leader, user);
    const state = stateOf(status, outage);
    const main = useRef<HTMLElement>(null);
    const place = path.slice(0, 3).join("/");
    const firstPlace = useRef(place);
    // Before the effects of the page, which may scroll to a heading.
    useLayoutEffect(() => {
        if (firstPlace.current === place) return;
        firstPlace.current = "";
        scrollTo(0, 0);
        main.current?.focus({ preventScroll: true });
    }, [place]);
    useEffect(() => {
        document.title = `${state} · ${main.current?.querySelector("h1")?.textContent ?? "Dashboard"} · Regent`;
    });
    return (
        <>
            <button class="skip" onClick={() => main.current?.focus()}>
                Skip to the content
            </button>
            <Header user={user} page={path[0]} logOut={logOut} />
            <div role="alert" class="outage">
                {outage !== "" && <Outage outage={outage} status={status} />}
                {outage === "" && refusal !== undefined && (
                    <Note tone="warn">
                        <strong>Events and incidents are not up to date: their stream was refused.</strong> {refusal}
                    </Note>
                )}
            </div>
            <main
                ref={main}
                tabIndex={-1}
                class={outage !== "" && !["manual", "managers"].includes(path[0]!) ? "stale" : ""}
            >
                <p role="status" class="unseen">
                    {state}
                </p>
                {path[0] === "manual" ? (
                    <ManualPage path={path.slice(1)} />
                ) : status.data === undefined ? (
                    <p class="faint">Reading the status…</p>
                ) : (
                    <LiveContext.Provider
                        value={{ user, status: status.data, events, lacksEvents: refusal !== undefined, outage }}
                    >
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
