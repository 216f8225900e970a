// New cluster: the wizard of `regent configure`, from its questions to the deployment package.
import { useEffect, useRef, useState } from "preact/hooks";
import { post } from "../data/api";
import { useLive } from "../data/live";
import type { Package } from "../data/types";
import { type Answers, firstAnswers, writeAnswers } from "../logic/answers";
import { Heading, Note } from "../parts/basics";
import { PackageView } from "../parts/package";
import { type Mistake, MistakeAt, Questions } from "../parts/questions";

/** So that a look at another page loses nothing. */
let draft = firstAnswers();

export function ConfigurePage() {
    const isAllowed = useLive().user.role !== "viewer";
    const [answers, setAnswers] = useState(draft);
    const [mistake, setMistake] = useState<Mistake>();
    const [made, setMade] = useState<Package>();
    const form = useRef<HTMLFormElement>(null);
    useEffect(() => {
        const wrong = form.current?.querySelector<HTMLElement>("[aria-describedby=mistake]");
        (wrong ?? form.current?.querySelector<HTMLElement>(".mistake"))?.focus();
    }, [mistake]);

    function change(next: Answers) {
        // A mistake stays while it is corrected, unless its row may have moved.
        if (next.hosts.length !== answers.hosts.length) setMistake(undefined);
        setAnswers((draft = next));
        setMade(undefined);
    }

    async function submit(event: Event) {
        event.preventDefault();
        const { file, places } = writeAnswers(answers);
        const answer = await post<Package & { line: number; reason: string }>("configure", { file });
        if (draft !== answers) return;
        const place = places[(answer.body.line ?? 0) - 1] ?? "";
        setMistake(answer.isOk ? undefined : { place, text: answer.body.reason ?? answer.error });
        setMade(answer.isOk ? (answer.body as Package) : undefined);
    }

    return (
        <>
            <Heading title="New cluster">
                A few answers become a deployment package: the files for each host, and a script that installs them over
                SSH. This page changes nothing, and the package holds no secret.
            </Heading>
            {!isAllowed && (
                <Note tone="warn">
                    This needs the role operator. The command <code>regent configure</code> asks the same, and needs no
                    login.
                </Note>
            )}
            <form ref={form} class="stack" onSubmit={submit}>
                <Questions answers={answers} mistake={mistake} change={change} />
                <MistakeAt place="" mistake={mistake} />
                <div>
                    <button class="primary" disabled={!isAllowed}>
                        Make the package
                    </button>
                </div>
            </form>
            {made && <PackageView made={made} />}
        </>
    );
}
