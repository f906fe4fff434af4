import type { ClusterOverview } from "@revoada/fabric";

/** One call of an overview, as data. */
export type OverviewCall = (method: keyof ClusterOverview, argument?: unknown) => Promise<unknown>;

/** An overview that is loaded later, or lives in another thread. */
export function forwardedOverview(call: OverviewCall): ClusterOverview {
  const forward = <Method extends keyof ClusterOverview>(method: Method, argument?: unknown) =>
    call(method, argument) as ReturnType<Required<ClusterOverview>[Method]>;
  return {
    health: () => forward("health"),
    incidents: () => forward("incidents"),
    evidence: (incident) => forward("evidence", incident),
    backup: () => forward("backup"),
    claimBackups: () => forward("claimBackups"),
    pathBackups: () => forward("pathBackups"),
    repository: () => forward("repository"),
    addresses: () => forward("addresses"),
    volumes: () => forward("volumes"),
    risks: () => forward("risks"),
    apps: (question) => forward("apps", question),
  };
}

/** Makes a call that {@link forwardedOverview} has passed on. */
export async function callOverview(
  overview: ClusterOverview | undefined,
  ...[method, argument]: Parameters<OverviewCall>
): Promise<unknown> {
  return overview?.[method]?.(argument as never);
}
