// A deployment package: its download, the command that comes next, and its files.
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Package } from "../data/types";
import { Panel } from "./basics";

/** A setting and its reason side by side, or one below the other on a phone. */
function FileText({ name, text }: Package["files"][number]) {
    const hasReasons = /\.(cnf|yaml)$/.test(name);
    const lines = text
        .trimEnd()
        .split("\n")
        .map((line, i) => {
            const [, setting, reason] = (hasReasons && /^([^"]*?\S) +(# .*)$/.exec(line)) || [];
            return reason === undefined ? (
                <span key={i} class={line.startsWith("#") ? "faint" : ""}>
                    {line || " "}
                </span>
            ) : (
                <span key={i} class="reasoned">
                    <span>{setting}</span> <span class="faint">{reason}</span>
                </span>
            );
        });
    return (
        <pre key={name} class="file" tabIndex={0} role="region" aria-label={name}>
            {lines}
        </pre>
    );
}

export function PackageView({ made }: { made: Package }) {
    const link = useRef<HTMLAnchorElement>(null);
    const [chosen, setChosen] = useState("");
    const url = useMemo(() => {
        const bytes = Uint8Array.from(atob(made.archive), (c) => c.charCodeAt(0));
        return URL.createObjectURL(new Blob([bytes], { type: "application/gzip" }));
    }, [made]);
    useEffect(() => {
        link.current?.focus({ preventScroll: true });
        link.current?.closest("section")?.scrollIntoView();
        return () => URL.revokeObjectURL(url);
    }, [url]);
    const file = made.files.find((f) => f.name === chosen) ?? made.files.find((f) => f.name.endsWith(".cnf"))!;
    const chooser = (
        <select aria-label="File" value={file.name} onChange={(e) => setChosen(e.currentTarget.value)}>
            {made.files.map((f) => (
                <option key={f.name}>{f.name}</option>
            ))}
        </select>
    );
    return (
        <>
            <Panel title="The package">
                <div>
                    <a ref={link} class="download" href={url} download={`${made.name}.tar.gz`}>
                        Download {made.name}.tar.gz
                    </a>
                </div>
                <p>Then, on a machine that reaches the hosts by SSH:</p>
                <pre>{`tar xzf ${made.name}.tar.gz\nregent deploy ${made.name} --package FILE`}</pre>
                <p class="faint">
                    FILE is Regent's .deb or .rpm for the hosts. With <code>--dry-run</code> they are only checked. The
                    new cluster gets managers, and a dashboard, of its own.
                </p>
            </Panel>
            <Panel title={`Its ${made.files.length} files`} aside={chooser}>
                <FileText {...file} />
            </Panel>
        </>
    );
}
