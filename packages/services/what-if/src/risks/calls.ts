/** What nodes ask the leader, which predicts for all. */
import type { RiskReport } from "@revoada/fabric";
import { type Call, defineCall } from "@revoada/service-kit";
import type { Finding } from "./report.ts";
import { requestSchema, type RiskRequest } from "./request.ts";

export interface RiskAnswer {
  readonly report: RiskReport;
  /** What an acceptance of each risk would cover. */
  readonly reasons?: readonly Pick<Finding, "id" | "reasons">[];
}

export const risksCall: Call<RiskRequest, RiskAnswer> = defineCall({
  name: "risk",
  protocol: { name: "/revoada/risks/1", channel: "bulk" },
  // Such a node is told only the summary.
  restricted: "allow",
  input: requestSchema,
});
