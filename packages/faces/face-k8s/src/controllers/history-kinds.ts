import { historyGroup } from "@revoada/workload/internal/objects";
import type { Json, KubeObject } from "../api/object.ts";
import { definition, fields, text, whole } from "./builtin-definition.ts";

const place = { group: historyGroup, scope: "Namespaced" } as const;
const age = { name: "Age", type: "date", jsonPath: ".metadata.creationTimestamp" } as const;

const listOf = (items: Json, description: string): Json => ({ type: "array", items, description });

const point = fields({
  number: whole("Rises with each point."),
  atMs: whole("Its time, in milliseconds since 1970."),
  reason: text("Why it was taken: schedule, update, interim, rollback or manual."),
  note: text("For people."),
  images: { type: "object", additionalProperties: { type: "string" }, description: "The image of each service." },
  mounts: {
    type: "object",
    additionalProperties: { type: "string" },
    description: "The directory of a claim at each path of a service, unless an earlier point has the same.",
  },
  obstacle: text("Why the app cannot go back to it."),
});

const appHistory = definition(
  { ...place, kind: "AppHistory", plural: "apphistories" },
  [{ name: "Claim", type: "string", jsonPath: ".status.claim" }, age],
  {
    description: "The points to which a Compose project can go back. Maintained by the cluster.",
    status: fields({
      points: listOf(point, "The oldest first."),
      lastRollback: fields({
        atMs: whole("Its time, in milliseconds since 1970."),
        to: whole("The point that it brought back."),
        undo: whole("The point that undoes it."),
        isFilesOnly: { type: "boolean", description: "True if it has left the services as they were." },
      }),
      warnings: listOf({ type: "string" }, "Such as that points have given way."),
      claim: text("The claim whose files the points have."),
      absence: text("Why the project has no history."),
    }),
  },
);

const order = {
  ...fields({
    action: { ...text("What the cluster is to do."), enum: ["take", "rollback"] },
    reason: { ...text("Why a point is taken."), enum: ["update", "interim", "manual"] },
    note: { ...text("Shown with the point."), maxLength: 1024 },
    to: { ...whole("The point that a rollback brings back."), minimum: 0 },
    dryRun: { type: "boolean", description: "Only reports what a rollback would change." },
    user: fields({
      name: text("Who has created the request. The API sets it, and policies see a rollback's writes as theirs."),
      groups: listOf({ type: "string" }, "Their groups."),
      uid: text("Their uid."),
      extra: { type: "object", additionalProperties: listOf({ type: "string" }, "As their authenticator has it.") },
    }),
  }),
  required: ["action"],
  "x-kubernetes-validations": [
    { rule: "self == oldSelf", message: "a request cannot be changed" },
    {
      rule: "self.action != 'take' || (has(self.reason) && !has(self.to) && !has(self.dryRun))",
      message: "take needs reason, and takes neither to nor dryRun",
    },
    {
      rule: "self.action != 'rollback' || (has(self.to) && !has(self.reason) && !has(self.note))",
      message: "rollback needs to, and takes neither reason nor note",
    },
  ],
};

const historyRequest = definition(
  { ...place, kind: "HistoryRequest", plural: "historyrequests" },
  [
    { name: "Action", type: "string", jsonPath: ".spec.action" },
    { name: "Phase", type: "string", jsonPath: ".status.phase" },
    { name: "Message", type: "string", jsonPath: ".status.message" },
    age,
  ],
  {
    description: "Asks the cluster to take a point of the namespace's Compose project, or to go back to one.",
    required: ["spec"],
    spec: order,
    status: fields({
      phase: text("Running, Succeeded or Failed."),
      message: text("The present step, or why it has failed."),
      code: text("The code of the failure."),
      point: whole("The point that was taken; for a rollback, the one that undoes it."),
      changes: listOf(
        fields({ subject: text("Such as a service."), action: text("What happens to it.") }),
        "What a rollback changes, or would.",
      ),
      warnings: listOf({ type: "string" }, "Such as data that a rollback leaves alone."),
    }),
  },
);

/** Definitions of the history of a Compose project and of the requests to it. `@revoada/history` serves them. */
export const historyKinds: readonly KubeObject[] = [appHistory, historyRequest];
