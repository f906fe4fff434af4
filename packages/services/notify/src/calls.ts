/** What nodes ask each other. The schemas drop unknown fields, which a later release may add. */
import type { ServiceProblem } from "@revoada/fabric";
import { type Call, defineCall, type Schema, type SchemaBuilder } from "@revoada/service-kit";
import { maxLineLength, type Message } from "./core/message.ts";
import { oneLine } from "./core/text.ts";

export const maxItems = 32;
export const maxSubjectLength = 40;

/** A time without a quorum that is being reported. */
export interface Outage {
  readonly id: string;
  /** The id of the node that noticed it. */
  readonly node: string;
  /** Tells it from an earlier outage, which a node that was down may still remember. */
  readonly term: number;
  readonly lostMs: number;
  /** The ids of the targets that have its message. */
  readonly delivered: readonly string[];
}

export interface NodeReport {
  readonly problems: readonly Pick<ServiceProblem, "subject" | "message">[];
  readonly hasQuorum: boolean;
  readonly outage?: Outage | undefined;
}

export interface RelayRequest {
  /** The id of the target. */
  readonly target: string;
  readonly message: Message;
}

/** A failed delivery is an answer, unlike the errors of a node that could not try. */
export interface RelayAnswer {
  readonly failure?:
    | { readonly message: string; readonly isRejected: boolean; readonly retryAfterMs?: number | null | undefined }
    | undefined;
}

const id = (v: SchemaBuilder) => v.pipe(v.string(), v.regex(/^[\da-f]{16}$/));
const text = (v: SchemaBuilder, maxLength: number) => v.pipe(v.string(), v.nonEmpty(), v.maxLength(maxLength));
const line = (v: SchemaBuilder) =>
  v.pipe(
    v.string(),
    v.transform((given) => oneLine(given, maxLineLength)),
  );

const outage = (v: SchemaBuilder) =>
  v.object({
    id: id(v),
    node: text(v, 64),
    term: v.number(),
    lostMs: v.number(),
    delivered: v.pipe(v.array(id(v)), v.maxLength(maxItems)),
  });

export const outageSchema: Schema<unknown, Outage> = outage;

/** Asks a node for its problems, and for what it knows of a lost quorum. */
export const reportCall: Call<void, NodeReport> = defineCall({
  name: "notify.report",
  protocol: { name: "/revoada/notify/1", channel: "gossip" },
  action: "read the problems of other nodes",
  timeoutMs: 3_000,
  output(v) {
    const problem = v.object({ subject: text(v, maxSubjectLength), message: text(v, maxLineLength) });
    return v.object({
      problems: v.pipe(v.array(problem), v.maxLength(maxItems)),
      hasQuorum: v.boolean(),
      outage: v.optional(outage(v)),
    });
  },
});

/** Has another node deliver a message. It needs no quorum. */
export const relayCall: Call<RelayRequest, RelayAnswer> = defineCall<RelayRequest, RelayAnswer>({
  name: "notify.relay",
  protocol: { name: "/revoada/notify-relay/1", channel: "gossip" },
  action: "send notifications",
  input: (v) =>
    v.object({
      target: id(v),
      message: v.object({
        id: id(v),
        cluster: line(v),
        // A later release may have more events.
        event: v.pipe(
          line(v),
          v.transform((event) => event as Message["event"]),
        ),
        severity: v.picklist(["critical", "warning", "ok"]),
        title: line(v),
        lines: v.pipe(v.array(line(v)), v.maxLength(maxItems)),
        action: line(v),
        timeMs: v.number(),
      }),
    }),
  output: (v) =>
    v.object({
      failure: v.optional(v.object({ message: line(v), isRejected: v.boolean(), retryAfterMs: v.nullish(v.number()) })),
    }),
});
