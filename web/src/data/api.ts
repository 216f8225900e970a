// Requests to the manager that has served the page.
//
// The API token is kept for the life of the tab, unless the user chooses to stay logged in. It is sent in a header:
// with no cookie, another site cannot act as the user. Every manager takes it, so a load balancer may choose any.

const TOKEN = "regent.token";
/** A manager without a leader answers after 5 s. */
const READ_MS = 8000;
/** A change is answered after two minutes at the latest. */
const CHANGE_MS = 130_000;

export type Params = Record<string, string | number | boolean>;

export interface Answer<T> {
    /** 0: no answer came. */
    status: number;
    isOk: boolean;
    body: Partial<T>;
    error: string;
}

/** Has the event "refused" when the login is no longer valid. */
export const login = new EventTarget();

/** "" forgets it. */
export function setToken(token: string, outlastsTab = false): void {
    sessionStorage.removeItem(TOKEN);
    localStorage.removeItem(TOKEN);
    if (token !== "") (outlastsTab ? localStorage : sessionStorage).setItem(TOKEN, token);
}

const storedToken = () => sessionStorage.getItem(TOKEN) ?? localStorage.getItem(TOKEN);

export function hasToken(): boolean {
    return storedToken() !== null;
}

export function loginHeaders(): Record<string, string> {
    return hasToken() ? { Authorization: `Bearer ${storedToken()}` } : {};
}

/** Relative, so that a proxy may serve the dashboard under a path. */
export function urlOf(command: string, params: Params = {}): string {
    const query = new URLSearchParams(Object.entries(params).map(([key, value]) => [key, String(value)])).toString();
    return `v1/${command.replace(" ", "/")}${query === "" ? "" : "?"}${query}`;
}

async function send<T>(url: string, init: RequestInit, timeoutMs: number): Promise<Answer<T>> {
    try {
        const response = await fetch(url, { ...init, signal: AbortSignal.timeout(timeoutMs) });
        const body = await response.json();
        if (response.status === 401) login.dispatchEvent(new Event("refused"));
        return { status: response.status, isOk: response.ok, body, error: body.error ?? "" };
    } catch {
        // Also the error page of a proxy, which is no JSON.
        return { status: 0, isOk: false, body: {}, error: "The manager does not answer." };
    }
}

export function get<T>(url: string): Promise<Answer<T>> {
    return send(url, { headers: loginHeaders() }, READ_MS);
}

/** A change that is sent again with its key is not made again. A dry run needs none. */
export function post<T>(command: string, params: Params, key?: string): Promise<Answer<T>> {
    const headers = { ...loginHeaders(), "Content-Type": "application/json", ...(key && { "Idempotency-Key": key }) };
    return send(urlOf(command), { method: "POST", headers, body: JSON.stringify(params) }, CHANGE_MS);
}

export function newKey(): string {
    return crypto.getRandomValues(new Uint32Array(4)).join("-");
}

export function sleep(ms: number): Promise<void> {
    return new Promise((resolve) => setTimeout(resolve, ms));
}
