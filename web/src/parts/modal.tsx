// The window of a dialogue.
import type { ComponentChildren } from "preact";
import { useEffect, useRef } from "preact/hooks";

interface Props {
    title: string;
    /** When it changes, the keyboard begins at the title again. */
    phase?: unknown;
    onClose: () => void;
    children: (close: () => void) => ComponentChildren;
}

export function Modal({ title, phase, onClose, children }: Props) {
    const element = useRef<HTMLDialogElement>(null);
    const heading = useRef<HTMLHeadingElement>(null);
    const close = () => element.current?.close();
    useEffect(() => element.current?.showModal(), []);
    // After "back" it would stand before the page of another cluster.
    useEffect(() => {
        addEventListener("hashchange", close);
        return () => removeEventListener("hashchange", close);
    }, []);
    // Never on a button: a key that is held must not confirm.
    useEffect(() => heading.current?.focus(), [phase]);
    return (
        <dialog ref={element} onClose={onClose} aria-labelledby="dialogue">
            <h2 id="dialogue" ref={heading} tabIndex={-1}>
                {title}
            </h2>
            {children(close)}
        </dialog>
    );
}
