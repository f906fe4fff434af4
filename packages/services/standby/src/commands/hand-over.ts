import { claimText } from "@revoada/pod-host/internal/volumes";
import { dayMs, sleep } from "@revoada/utils";
import type { VolumeRecord } from "../core/record.ts";
import type { CommandContext } from "./context.ts";
import { moveStandby } from "./move.ts";

const firstPauseMs = 15_000;

/** Moves volumes off damaged primaries, with all the checks of `revoada volume move`. */
export class HandOvers {
  /** The volumes that are moving, or pausing after a failed move. */
  readonly #busy = new Set<string>();
  readonly #failures = new Map<string, number>();

  /** Does nothing if the volume is busy. Never rejects. */
  async start(context: CommandContext, { id, claim, primary }: VolumeRecord, to: string): Promise<void> {
    if (this.#busy.has(id)) return;
    const { logger, signal } = context;
    const fields = { claim: claimText(claim), from: primary, to };
    this.#busy.add(id);
    try {
      for await (const { step } of moveStandby(context, claim, to))
        if (step === "moved") logger.warn("moved a volume off its damaged pool", fields);
      this.#failures.delete(id);
    } catch (error) {
      if (signal.aborted) return;
      const failures = this.#failures.get(id) ?? 0;
      this.#failures.set(id, failures + 1);
      logger.warn("cannot move a volume off its damaged pool", { ...fields, error });
      // Each attempt reads the volume, and may restart its pods.
      await sleep(Math.min(firstPauseMs * 4 ** failures, dayMs), context);
    } finally {
      this.#busy.delete(id);
    }
  }
}
