import { sleepOrThrow } from "@revoada/fabric/util";
import { type CommandContext, pollMs, requireRecord } from "./context.ts";

/**
 * Resolves with true once a standby has all that was written before the call, and with false if the volume changes hands first. It is true at once
 * for a volume whose class has no copies. Only the signal ends the wait for a standby that is away.
 */
export async function untilCopied(context: CommandContext, id: string): Promise<boolean> {
  const { clock, peers } = context;
  const startedMs = clock.monotonicMs();
  const { since } = await requireRecord(context, id);
  for (; ; await sleepOrThrow(pollMs, context)) {
    const record = await requireRecord(context, id);
    if (record.since !== since) return false;
    if (record.settings.copies === 0) return true;
    const askedMs = clock.monotonicMs();
    const nodes = record.standbys.map(({ node }) => node);
    const reports = [...(await peers.reports(nodes, record))];
    const hasWrites = reports.some(
      ([, { copy, ageMs = Infinity, damage }]) =>
        copy?.since === since && damage === undefined && askedMs - ageMs >= startedMs,
    );
    if (hasWrites) return true;
    // One of an earlier release copies at the end of its interval.
    const able = reports.filter(([, { history }]) => history !== undefined);
    await Promise.allSettled(
      able.map(([node]) => peers.ask(node, { verb: "copy-now", id, sizeBytes: record.sizeBytes })),
    );
  }
}
