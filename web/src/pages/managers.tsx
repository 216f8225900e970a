// The managers: members, term, and certificates that expire.
import { urlOf } from "../data/api";
import { useLive } from "../data/live";
import { useQuery } from "../data/query";
import type { Member, Members } from "../data/types";
import { count, day, duration } from "../logic/format";
import { roleName } from "../logic/words";
import { Badge, Facts, Heading, Moment, Note, Panel, Pending, Table, Term } from "../parts/basics";
import { Problems } from "../parts/problems";

/** As the alarm `certificate`. */
const SOON_DAYS = 30;
const SILENT_MS = 3000;
const DAY_MS = 86_400_000;

const answers = (member: Member) => member.leader || (member.contact_ms !== null && member.contact_ms < SILENT_MS);

function Certificate({ expires }: { expires: string | null }) {
    if (expires === null) return <span class="faint">not known</span>;
    const days = Math.floor((Date.parse(expires) - Date.now()) / DAY_MS);
    if (days >= SOON_DAYS)
        return (
            <>
                {day(expires)}
                <div class="faint">in {days} days</div>
            </>
        );
    return (
        <>
            {day(expires)}{" "}
            <Badge tone={days < 7 ? "bad" : "warn"}>{days < 0 ? "expired" : `in ${count(days, "day")}`}</Badge>
        </>
    );
}

function Contact({ member, isKnown }: { member: Member; isKnown: boolean }) {
    const { status } = useLive();
    // Without a leader, only the manager that serves the page can tell.
    const seen = status.stale ? status.managers?.find((manager) => manager.name === member.name) : undefined;
    if (seen !== undefined)
        return <Badge tone={seen.answers ? "good" : "bad"}>{seen.answers ? "answers" : "does not answer"}</Badge>;
    if (!isKnown) return <Badge tone="plain">not known</Badge>;
    if (member.leader) return <Badge tone="busy">leader</Badge>;
    if (answers(member)) return <Badge tone="good">answers</Badge>;
    return <Badge tone="bad">silent{member.contact_ms !== null && ` for ${duration(member.contact_ms)}`}</Badge>;
}

function Majority({ members }: { members: Member[] }) {
    const voters = members.filter((member) => member.role === "voter");
    const runningN = voters.filter(answers).length;
    const spareN = runningN - (Math.floor(voters.length / 2) + 1);
    return (
        <Note tone={spareN < 1 ? "warn" : "good"}>
            <strong>
                {runningN} of {count(voters.length, "voter")} at work.
            </strong>{" "}
            {spareN < 1 ? "If one more is lost, no failover is possible." : `The group survives the loss of ${spareN}.`}
        </Note>
    );
}

export function ManagersPage() {
    const { status, user, outage } = useLive();
    const query = useQuery<Members>(urlOf("member list"), 2000);
    const group = query.data;
    const isKnown = outage === "" && query.failure === undefined;
    const rows =
        group?.members.map((member) => ({
            key: member.name,
            cells: [
                <>
                    <strong>{member.name}</strong>
                    {member.name === user.manager && " (serves this page)"}
                    <div class="faint">
                        {member.address}
                        {member.zone && ` · zone ${member.zone}`}
                    </div>
                </>,
                <Contact member={member} isKnown={isKnown} />,
                member.want === member.role
                    ? roleName(member.role)
                    : `${roleName(member.role)}, to be ${roleName(member.want)}`,
                member.lag !== null && count(member.lag, "command"),
                member.version,
                <Certificate expires={member.certificate_expires} />,
            ],
        })) ?? [];
    const tokens = group?.tokens.map((t) => ({ key: t.name, cells: [t.name, t.address, <Moment time={t.expires} />] }));
    return (
        <>
            <Heading title="Managers">
                A <Term word="quorum" /> of them elects the <Term word="leader" />, which alone acts.
            </Heading>
            {outage === "" && <Problems problems={status.problems} />}
            {group && isKnown && <Majority members={group.members} />}
            <Panel title="All managers">
                {group === undefined ? (
                    <Pending query={query} />
                ) : (
                    <Table
                        columns={["Manager", "State", "Role", "Behind", "Version", "Certificate ends"]}
                        rows={rows}
                    />
                )}
            </Panel>
            {!!tokens?.length && (
                <Panel title="Unused join tokens">
                    <Table columns={["Manager", "Address", "Until"]} rows={tokens} />
                </Panel>
            )}
            <Panel title="Group">
                <Facts
                    rows={[
                        ["Leader", status.leader ?? "none"],
                        ["Term", status.term],
                        ["Log index", status.index],
                        ["Format version", group?.group_version],
                        ["Id", group && <code>{group.group}</code>],
                    ]}
                />
            </Panel>
        </>
    );
}
