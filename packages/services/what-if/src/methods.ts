/** The methods behind `revoada what-if` and `revoada risk`, for the daemon and the command line. */
import type { Risk, RiskReport, RiskWarning } from "@revoada/fabric";
import { type Command, defineCommand, type SchemaBuilder } from "@revoada/service-kit/internal/command";
import type { Question } from "./key.ts";
import type { Prediction } from "./prediction.ts";
import { questionSchema } from "./question.ts";
import { requestSchema, type RiskQuestion, type RiskRequest } from "./risks/request.ts";

/** The answer of `risk.list`. */
export interface RiskList extends RiskReport {
  /** Includes those that do not exist now. */
  readonly acceptedIds: readonly string[];
}

type RiskId = Pick<Risk, "id">;

const riskId = (v: SchemaBuilder) => v.strictObject({ id: v.pipe(v.string(), v.nonEmpty(), v.maxLength(512)) });

export const predictLoss: Command<Question, readonly Prediction[]> = defineCommand({
  name: "what-if",
  input: questionSchema,
});

export const reportRisks: Command<RiskQuestion, RiskReport, RiskRequest> = defineCommand({
  name: "risk.report",
  input: requestSchema,
  // It is a part of `status`, `health` or `leave`, which have records of their own.
  audit: { skips: () => true },
});

export const listRisks: Command<void, RiskList> = defineCommand({ name: "risk.list" });

export const acceptRisk: Command<RiskId, Risk | RiskWarning> = defineCommand({
  name: "risk.accept",
  input: riskId,
  audit: ["id"],
});

export const unacceptRisk: Command<RiskId, RiskId> = defineCommand({
  name: "risk.unaccept",
  input: riskId,
  audit: ["id"],
});
