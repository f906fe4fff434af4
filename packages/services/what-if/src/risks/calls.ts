/** What nodes ask the leader, which predicts for all. */
import type { RiskReport } from "@revoada/fabric";
import { type Call, defineCall, type Schema } from "@revoada/service-kit";
import type { Finding } from "./report.ts";

export const maxWaitMs = 60_000;

export interface RiskQuestion {
  readonly waitMs: number;
  /** True asks about the cluster without the asking node. */
  readonly afterLeave?: boolean;
}

export type RiskRequest = Required<RiskQuestion>;

export interface RiskAnswer {
  readonly report: RiskReport;
  /** What an acceptance of each risk would cover. */
  readonly reasons?: readonly Pick<Finding, "id" | "reasons">[];
}

export const requestSchema: Schema<unknown, RiskRequest> = (v) =>
  v.strictObject({
    waitMs: v.pipe(v.number(), v.minValue(0), v.maxValue(maxWaitMs)),
    afterLeave: v.nullish(v.boolean(), false),
  });

export const risksCall: Call<RiskRequest, RiskAnswer> = defineCall({
  name: "risk",
  protocol: { name: "/revoada/risks/1", channel: "bulk" },
  // Such a node is told only the summary.
  restricted: "allow",
  input: requestSchema,
});
