/** What nodes ask each other. */
import type { AppsQuestion, AppsReport } from "@revoada/fabric";
import { type Call, defineCall, type Schema } from "@revoada/service-kit";
import type { Errand, Result } from "./ask/sender.ts";
import { questionSchema } from "./question.ts";
import { isPlainPath } from "./visit/annotation.ts";

const maxErrandMs = 30_000;

/** Asks the leader, which checks for all. Its answer lacks backups and survival. */
export const reportCall: Call<AppsQuestion, AppsReport> = defineCall<AppsQuestion, AppsReport>({
  name: "apps",
  protocol: { name: "/revoada/apps/report/1", channel: "bulk" },
  action: "read the state of apps",
  input: questionSchema,
});

export const errandSchema: Schema<unknown, Errand> = (v) => {
  // Anything else could carry a header.
  const hostName = v.pipe(v.string(), v.regex(/^[\w.-]{0,253}$/, "expected a host name"));
  return v.object({
    to: v.picklist(["proxy", "pod"]),
    isVisitor: v.optional(v.boolean()),
    address: v.pipe(v.string(), v.nonEmpty(), v.maxLength(45)),
    port: v.number(),
    isTls: v.boolean(),
    host: v.optional(hostName, ""),
    hostHeader: v.optional(hostName),
    path: v.pipe(v.string(), v.maxLength(1024), v.check(isPlainPath, "expected a path")),
    timeoutMs: v.pipe(v.number(), v.toMaxValue(maxErrandMs)),
  });
};

/** Has a node send one request to an app. */
export const errandCall: Call<Errand, Result> = defineCall<Errand, Result>({
  name: "errand",
  protocol: { name: "/revoada/apps/visit/1", channel: "bulk" },
  action: "have requests sent to apps",
  input: errandSchema,
});
