import {
  silentMetrics,
  type Duty,
  type DutyCatalog,
  type FencingToken,
  type LeaseId,
  type Logger,
  type NodeId,
} from "@revoada/fabric";
import { sleep } from "@revoada/utils";
import type { MachineClock } from "./machine-clock.ts";
import type { NodeCatalog } from "./node-catalog.ts";

const ttlMs = 3_000;
const renewMs = 1_000;
const pollMs = 300;

export interface DutyHolderOptions {
  readonly id: NodeId;
  readonly clock: MachineClock;
  readonly catalog: NodeCatalog;
  readonly duty: Duty;
  readonly logger: Logger;
  readonly onStart: () => void;
}

/** Acquires the workloads duty and runs it while its lease is valid by the local clock, until the process dies. */
export async function holdDuty(holder: DutyHolderOptions): Promise<void> {
  const { catalog, duty, id, logger } = holder;
  for (;;) {
    await sleep(pollMs, holder);
    if (catalog.leases.duties().some((held) => held.duty === duty.name)) continue;
    try {
      const beforeMs = holder.clock.monotonicMs();
      const lease = await catalog.leases.grant({ ttlMs, duty: duty.name, holder: id }, { timeoutMs: renewMs });
      await hold(holder, lease.id, lease.token, beforeMs);
    } catch (error) {
      logger.debug("the duty was not granted", { error });
    }
  }
}

async function hold(holder: DutyHolderOptions, lease: LeaseId, token: FencingToken, grantedMs: number): Promise<void> {
  const { catalog, clock, duty, id, logger, onStart } = holder;
  const over = new AbortController();
  let untilMs = grantedMs + ttlMs;
  const fence = { duty: duty.name, token };
  const fenced: DutyCatalog = {
    revision: () => catalog.revision(),
    compactedRevision: () => catalog.compactedRevision(),
    counts: () => catalog.counts(),
    get: (...input) => catalog.get(...input),
    range: (...input) => catalog.range(...input),
    watch: (...input) => catalog.watch(...input),
    txn: (transaction, options) => catalog.txn({ ...transaction, fence }, options),
    compact: async () => undefined,
  };
  onStart();
  const running = await duty.start({
    ...{ duty: duty.name, node: id, token, catalog: fenced, clock, logger, metrics: silentMetrics },
    signal: over.signal,
    isHeld: () => clock.monotonicMs() < untilMs,
  });
  while (clock.monotonicMs() < untilMs) {
    await sleep(renewMs, holder);
    const beforeMs = clock.monotonicMs();
    try {
      const renewed = await catalog.leases.keepAlive(lease, { timeoutMs: renewMs });
      untilMs = beforeMs + renewed.ttlMs;
    } catch (error) {
      logger.debug("the duty was not renewed", { error });
    }
  }
  over.abort();
  await running[Symbol.asyncDispose]();
}
