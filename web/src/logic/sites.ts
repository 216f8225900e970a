// The role of a cluster among a primary site and its standby sites.
import type { Cluster, Server } from "../data/types";
import { duration } from "./format";
import { roleName } from "./words";

export const isStandby = (cluster: Cluster) => cluster.site?.role === "standby";

/** null: it is neither. */
export function siteOf({ site }: Cluster): string | null {
    if (!site) return null;
    if (site.role === "primary") return "primary site";
    return `read-only standby of ${site.primary}, lag ${site.lag_ms === null ? "unknown" : duration(site.lag_ms)}`;
}

export function roleIn(cluster: Cluster, server: Server): string {
    return isStandby(cluster) && server.name === cluster.master ? "head" : roleName(server.role);
}
