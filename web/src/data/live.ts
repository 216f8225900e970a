// What every page knows: the user, the status and the events.
import { createContext } from "preact";
import { useContext } from "preact/hooks";
import type { LogEvent, Status, User } from "./types";

export interface Live {
    user: User;
    status: Status;
    events: LogEvent[];
    /** The stream of events is refused. */
    lacksEvents: boolean;
    /** Why the status may be out of date, and nothing can be done; "": it is current. */
    outage: string;
}

export const LiveContext = createContext<Live | null>(null);

export function useLive(): Live {
    return useContext(LiveContext)!;
}
