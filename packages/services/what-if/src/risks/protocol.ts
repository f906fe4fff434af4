import { InvalidValueError, type Protocol, type RiskReport } from "@revoada/fabric";
import { FieldReader } from "@revoada/utils";
import type { Finding } from "./report.ts";

/** Asks the leader, so that one node predicts for all. A {@link Request} gets an {@link Answer}, both in JSON. */
export const risksProtocol: Protocol = { name: "/revoada/risks/1", channel: "bulk" };
export const maxWaitMs = 60_000;

export interface Request {
  readonly waitMs: number;
  /** True asks about the cluster without the asking node. */
  readonly afterLeave: boolean;
}

export interface Answer {
  readonly report: RiskReport;
  /** What an acceptance of each risk would cover. */
  readonly reasons?: readonly Pick<Finding, "id" | "reasons">[];
}

export function parseRequest(value: unknown): Request {
  const fields = new FieldReader(value, "risk");
  const waitMs = fields.number("waitMs");
  const afterLeave = fields.boolean("afterLeave", false);
  fields.finish();
  if (waitMs < 0 || waitMs > maxWaitMs) throw new InvalidValueError("risk.waitMs", waitMs, `0 to ${maxWaitMs}`);
  return { waitMs, afterLeave };
}
