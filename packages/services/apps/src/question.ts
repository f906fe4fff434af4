/** What a command, a service or a node asks about the apps. */
import type { AppsQuestion } from "@revoada/fabric";
import type { Schema } from "@revoada/service-kit/internal/command";

const maxWaitMs = 60_000;

export type Question = AppsQuestion & { readonly waitMs: number };

export function withWait(question: AppsQuestion): Question {
  const { waitMs = question.ask === undefined ? 1_500 : 25_000 } = question;
  return { ...question, waitMs: Math.max(0, Math.min(waitMs, maxWaitMs)) };
}

export const questionSchema: Schema<unknown, AppsQuestion> = (v) =>
  v.strictObject({
    details: v.nullish(v.boolean(), false),
    ask: v.optional(v.union([v.literal("all"), v.array(v.string())], "expected all, or a list of the ids of apps")),
    waitMs: v.optional(v.number()),
  });
