import { type AppsQuestion, InvalidValueError, type Protocol } from "@revoada/fabric";
import { FieldReader } from "@revoada/utils";

/** Asks the leader, which checks for all. An `AppsQuestion` gets an `AppsReport` without backups and survival, both in JSON. */
export const reportProtocol: Protocol = { name: "/revoada/apps/report/1", channel: "bulk" };
const maxWaitMs = 60_000;

export type Question = AppsQuestion & { readonly waitMs: number };

function parseIds(value: unknown, path: string): AppsQuestion["ask"] {
  if (value === "all" || (Array.isArray(value) && value.every((id) => typeof id === "string"))) return value;
  throw new InvalidValueError(path, value, "all, or a list of the ids of apps");
}

export function withWait(question: AppsQuestion): Question {
  const { waitMs = question.ask === undefined ? 1_500 : 25_000 } = question;
  return { ...question, waitMs: Math.max(0, Math.min(waitMs, maxWaitMs)) };
}

export function parseQuestion(value: unknown): Question {
  const fields = new FieldReader(value ?? {}, "apps");
  const question = {
    details: fields.boolean("details", false),
    ask: fields.optional("ask", parseIds),
    waitMs: fields.optional("waitMs", () => fields.number("waitMs")),
  };
  fields.finish();
  return withWait(question);
}
