import { InvalidValueError, type Messenger, type NodeId, type WaitOptions } from "@revoada/fabric";
import { FieldReader } from "@revoada/utils";
import { decodeCanonical, encodeCanonical } from "../codec.ts";
import { protocols } from "../protocols.ts";
import { maxTimeMs } from "../time.ts";
import type { ClockReading } from "./median.ts";

/** Answers other nodes' questions for the time, until the returned function is called. */
export function serveClock(transport: Messenger, read: () => ClockReading): () => void {
  return transport.handle(protocols.time, {
    async onRequest() {
      const { machineMs, clusterMs } = read();
      const known = clusterMs === undefined ? {} : { clusterMs: Math.floor(clusterMs) };
      return encodeCanonical({ version: 1, wallMs: Math.floor(machineMs), ...known });
    },
  });
}

/** Asks a node for the time. Rejects with an error of the transport, or `FABRIC_INVALID_VALUE`. */
export async function askClock(transport: Messenger, peer: NodeId, options: WaitOptions): Promise<ClockReading> {
  const request = encodeCanonical({ version: 1 });
  const answer = await transport.request(peer, protocols.time, request, options);
  const fields = new FieldReader(decodeCanonical(answer, "clock"), "clock");
  const version = fields.number("version");
  if (version !== 1) throw new InvalidValueError("clock.version", version, "1");
  const machineMs = fields.read("wallMs", readTime);
  const clusterMs = fields.optional("clusterMs", readTime);
  fields.finish();
  return { machineMs, clusterMs };
}

function readTime(timeMs: unknown, field: string): number {
  if (typeof timeMs !== "number" || !Number.isSafeInteger(timeMs) || Math.abs(timeMs) > maxTimeMs)
    throw new InvalidValueError(field, timeMs, "whole milliseconds up to the year 9999");
  return timeMs;
}
