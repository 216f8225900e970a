// One option of a dialogue.
import { useLive } from "../data/live";
import type { Cluster } from "../data/types";
import { moment } from "../logic/format";
import { backupsOf, type Option, type Request } from "../logic/operations";

interface Props {
    option: Option;
    request: Request;
    value: string | number | boolean | undefined;
    set: (value: string | boolean) => void;
}

function choicesOf({ option, request, value }: Omit<Props, "set">, cluster: Cluster | undefined) {
    if (option.type === "backup")
        return backupsOf(cluster, request.server).map((b) => [b.name, `${b.name} (${moment(b.time)})`]);
    const excluded = option.name === "to" || option.type === "promoted" ? cluster?.master : request.server;
    const servers = cluster?.servers.filter((s) => s.name !== excluded || s.name === value) ?? [];
    return [["", option.hint], ...servers.map((s) => [s.name, s.name])];
}

export function Field({ option, request, value, set }: Props) {
    const cluster = useLive().status.clusters.find((c) => c.name === request.cluster);
    if (option.type === "flag") {
        return (
            <label class="flag">
                <input type="checkbox" checked={value === true} onChange={(e) => set(e.currentTarget.checked)} />
                {option.label}
            </label>
        );
    }
    const choices = option.choices ?? choicesOf({ option, request, value }, cluster);
    return (
        <label class="field">
            {option.label}
            {option.type === "text" ? (
                <input
                    value={String(value ?? "")}
                    placeholder={`for example ${option.hint}`}
                    autocomplete="off"
                    required={!option.isOptional}
                    onInput={(e) => set(e.currentTarget.value)}
                />
            ) : (
                <select value={String(value ?? "")} onChange={(e) => set(e.currentTarget.value)}>
                    {choices.map(([choice, label]) => (
                        <option key={choice} value={choice}>
                            {label}
                        </option>
                    ))}
                </select>
            )}
        </label>
    );
}
