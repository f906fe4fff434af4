import type { VolumeLine } from "@revoada/pod-host/internal/client";
import { noLimitBytes } from "@revoada/workload/internal/objects";
import { setAsideKind } from "../core/damage.ts";
import { holdersOf, type Standby, type VolumeRecord } from "../core/record.ts";
import type { CommandContext } from "./context.ts";

/** The age of a copy whose node cannot tell it counts from its snapshot, which overstates it for a volume that has not changed. */
export async function describe({ peers, clock }: CommandContext, record: VolumeRecord): Promise<Partial<VolumeLine>> {
  const reports = await peers.reports(holdersOf(record), record);
  const ageOf = ({ node, snapshot, atMs = 0 }: Standby): number | undefined => {
    if (snapshot === undefined) return undefined;
    if (snapshot === record.final) return 0;
    return Math.ceil(reports.get(node)?.ageMs ?? Math.max(0, clock.wallMs() - atMs));
  };
  const isAbsent = record.isSearching || (record.outage !== undefined && reports.has(record.primary));
  const nodes = [record.primary, ...record.standbys.map(({ node }) => node)];
  const times = nodes.filter((node) => reports.has(node)).map((node) => reports.get(node)?.verified?.atMs ?? 0);
  return {
    verifiedAtMs: times.length === 0 || times.includes(0) ? undefined : Math.min(...times),
    damagedOn: nodes.filter((node) => reports.get(node)?.damage !== undefined),
    usedBytes: reports.get(record.primary)?.usedBytes,
    copies: record.standbys.map((standby) => ({ node: standby.node, ageMs: ageOf(standby) })),
    setAside: [...reports].flatMap(([node, { setAside }]) =>
      setAside.map((path) => ({ node, path, ...(setAsideKind(path) !== "lost" && { isDifference: true }) })),
    ),
    ...(record.sizeBytes < noLimitBytes
      ? { capacityBytes: record.sizeBytes }
      : { capacityBytes: undefined, isUnlimited: true }),
    ...(isAbsent && { state: "missing" }),
    ...(record.move && record.move.to !== record.primary && { reason: `moving to node ${record.move.to}` }),
  };
}
