// The login by an API token.
import { useState } from "preact/hooks";
import { get, setToken, urlOf } from "../data/api";
import type { User } from "../data/types";
import { Note } from "../parts/basics";

const WRONG = "No user has this API token. Paste the API token itself, not the token_sha256 of the file of users.";

export function LoginPage({ notice, onLogin }: { notice: string; onLogin: (user: User) => void }) {
    const [text, setText] = useState("");
    const [error, setError] = useState(notice);
    const [stays, setStays] = useState(false);
    const submit = async (event: Event) => {
        event.preventDefault();
        const token = text.trim().replace(/^bearer\s+/i, "");
        if (!/^[ -~]{1,400}$/.test(token)) return setError(WRONG); // A header could not carry it.
        setToken(token, stays);
        const answer = await get<User>(urlOf("whoami"));
        if (answer.isOk) return onLogin(answer.body as User);
        setToken("");
        return setError(answer.status === 401 ? WRONG : answer.error);
    };
    return (
        <main class="login">
            <form class="panel" onSubmit={submit}>
                <h1 class="brand">
                    <img src="icon.svg" alt="" width="34" height="34" />
                    Regent
                </h1>
                <label class="field">
                    API token
                    <input
                        type="password"
                        autocomplete="current-password"
                        required
                        value={text}
                        onInput={(e) => setText(e.currentTarget.value)}
                    />
                </label>
                <label class="flag">
                    <input type="checkbox" checked={stays} onChange={(e) => setStays(e.currentTarget.checked)} />
                    Stay logged in, in all tabs of this browser
                </label>
                <div role="alert">{error !== "" && <Note tone="bad">{error}</Note>}</div>
                <button class="primary">Log in</button>
                <p class="faint">
                    An administrator makes one with <code>regent api token NAME ROLE</code>.
                </p>
            </form>
        </main>
    );
}
