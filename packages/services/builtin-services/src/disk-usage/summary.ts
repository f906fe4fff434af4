/** Adds the shares of all nodes up. */
import type { App } from "@revoada/fabric";
import type { Facts } from "./facts.ts";
import type { NodeUsage } from "./node-usage.ts";
import { noApp, Owners } from "./owners.ts";
import type { Amounts, AppUsage, DiskUsage, Removable } from "./reports.ts";
import { type Share, sharesOn } from "./shares.ts";

const maxNamedPaths = 3;

type PlacedShare = Share & { readonly node: string };

function sumOf(shares: readonly Share[]): Amounts {
  const sum = (key: Exclude<keyof Amounts, "totalBytes">): number =>
    shares.reduce((total, share) => total + (share[key] ?? 0), 0);
  const amounts = {
    dataBytes: sum("dataBytes"),
    historyBytes: sum("historyBytes"),
    copyBytes: sum("copyBytes"),
    setAsideBytes: sum("setAsideBytes"),
    spareBytes: sum("spareBytes"),
    imageBytes: sum("imageBytes"),
    logBytes: sum("logBytes"),
    otherBytes: sum("otherBytes"),
  };
  return { ...amounts, totalBytes: Object.values(amounts).reduce((total, bytes) => total + bytes, 0) };
}

function appsOf(shares: readonly PlacedShare[], listed: readonly App[]): readonly AppUsage[] {
  const groups = Map.groupBy(shares, ({ app }) => app);
  for (const { name } of listed) groups.getOrInsert(name, []);
  const apps = [...groups].map(([name, own]) => ({
    name,
    ...sumOf(own),
    machines: [...Map.groupBy(own, ({ node }) => node)].map(([node, there]) => ({ name: node, ...sumOf(there) })),
  }));
  const rank = ({ name, totalBytes }: AppUsage): number => (name === noApp ? -1 : totalBytes);
  return apps.toSorted((one, other) => rank(other) - rank(one) || one.name.localeCompare(other.name));
}

/** One entry for each command. A pool with lost writes on one node stays on all. */
function removableOf(shares: readonly PlacedShare[], isStale: boolean): readonly Removable[] {
  const all = shares.flatMap(({ app, node, historyBytes = 0, setAsideBytes = historyBytes, removable }) =>
    removable === undefined ? [] : { app, node, setAsideBytes, removable },
  );
  const groups = Map.groupBy(
    all,
    ({ node, removable: { command } }) => `${command} ${command?.startsWith("rm ") && node}`,
  );
  const entries = [...groups.values()].flatMap((own) => {
    const main = own.find(({ removable }) => removable.kind === "failover") ?? own[0];
    if (main === undefined) return [];
    const { app, removable } = main;
    const nodes = [...new Set(own.map(({ node }) => node))];
    return { ...removable, app, nodes, bytes: sumOf(own).setAsideBytes, ...(isStale && { command: undefined }) };
  });
  return entries.toSorted((one, other) => other.bytes - one.bytes);
}

function unmeasuredWarning(node: string, { unmeasured }: NodeUsage): readonly string[] {
  if (unmeasured.length === 0) return [];
  const more = unmeasured.length > maxNamedPaths ? ` and ${unmeasured.length - maxNamedPaths} more` : "";
  const names = unmeasured.slice(0, maxNamedPaths).join(", ") + more;
  return [`node ${node} is still measuring ${names}. For all figures, repeat the command`];
}

/** `answers` has, by the name of each node, its usage or why there is none. */
export function summarize(
  answers: ReadonlyMap<string, NodeUsage | string>,
  facts: Facts,
  apps: readonly App[],
): DiskUsage {
  const owners = new Owners(apps, facts);
  const all = [...answers].toSorted(([one], [other]) => one.localeCompare(other));
  const measured = all.flatMap(([node, usage]) => (typeof usage === "string" ? [] : { node, usage }));
  const shares = measured.flatMap(({ node, usage }) =>
    sharesOn({ node, usage, facts, owners }).map((share) => ({ ...share, node })),
  );
  return {
    apps: appsOf(shares, apps),
    machines: measured.map(({ node: name, usage: { diskBytes, freeBytes } }) => ({
      name,
      ...sumOf(shares.filter(({ node }) => node === name)),
      diskBytes,
      freeBytes,
    })),
    missing: all.flatMap(([name, why]) => (typeof why === "string" ? { name, why } : [])),
    removable: removableOf(shares, facts.isStale),
    warnings: [
      ...(facts.isStale ? ["there is no quorum, so what is in use may have changed, and no command is given"] : []),
      ...measured.flatMap(({ node, usage }) => unmeasuredWarning(node, usage)),
    ],
  };
}
