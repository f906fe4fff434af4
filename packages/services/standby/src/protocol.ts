import type { Protocol } from "@revoada/fabric";
import { type Call, defineCall } from "@revoada/service-kit";
import { shortText } from "./core/parsers.ts";
import { type PointCause, pointReasons } from "./core/points.ts";
import { amountField, volumeIdField } from "./fields.ts";

/** Reports and orders as requests, news for the controller as messages. All are small, and must not queue behind copies. */
export const controlProtocol: Protocol = { name: "/revoada/standby/1", channel: "gossip" };

/** One stream for each copy. */
export const copyProtocol: Protocol = { name: "/revoada/standby-copy/1", channel: "bulk" };

/** One stream for each point, with the messages of a copy. */
export const pointProtocol: Protocol = { name: "/revoada/standby-point/1", channel: "bulk" };

/** One stream for each comparison of a copy with its primary. */
export const digestProtocol: Protocol = { name: "/revoada/standby-digests/1", channel: "bulk" };

/** What one node asks another about a volume. */
export interface PeerRequest {
  readonly verb: "report" | "verify" | "discard-set-aside" | "discard-pool" | "take-point" | "copy-now";
  readonly id: string;
  /** The volume's limit. A node without `elasticVolumes` reserves room for all of it. */
  readonly sizeBytes: number;
  /** A node without a pool tells whether it has room for this much data. Default: none. */
  readonly dataBytes?: number | undefined;
  /** For `take-point`. */
  readonly cause?: PointCause | undefined;
}

/** Each request is answered with a report. The asker checks that with `parseReport`, which shares its parts with the state that a pool stores. */
export const peerCall: Call<PeerRequest, unknown> = defineCall<PeerRequest, unknown>({
  name: "standby.request",
  protocol: controlProtocol,
  action: "ask for the standby volumes of other nodes",
  input(v) {
    const note = v.pipe(
      v.string(),
      v.transform((given) => shortText(given, "note")),
    );
    return v.object({
      verb: v.picklist(["report", "verify", "discard-set-aside", "discard-pool", "take-point", "copy-now"]),
      id: volumeIdField(v),
      sizeBytes: amountField(v),
      dataBytes: v.optional(amountField(v)),
      cause: v.optional(v.object({ reason: v.picklist(pointReasons), note: v.optional(note) })),
    });
  },
});

export function encode(value: object): Uint8Array {
  return Buffer.from(JSON.stringify(value));
}

export function decode(bytes: Uint8Array): unknown {
  return JSON.parse(Buffer.from(bytes).toString());
}
