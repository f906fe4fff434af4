/** What a command or a node asks about the risks. */
import type { Schema } from "@revoada/service-kit/internal/command";

export const maxWaitMs = 60_000;

export interface RiskQuestion {
  readonly waitMs: number;
  /** True asks about the cluster without the asking node. */
  readonly afterLeave?: boolean;
}

export type RiskRequest = Required<RiskQuestion>;

export const requestSchema: Schema<unknown, RiskRequest> = (v) =>
  v.strictObject({
    waitMs: v.pipe(v.number(), v.minValue(0), v.maxValue(maxWaitMs)),
    afterLeave: v.nullish(v.boolean(), false),
  });
