import type { Protocol } from "@revoada/fabric";

/** Reports and orders as requests, news for the controller as messages. All are small, and must not queue behind copies. */
export const controlProtocol: Protocol = { name: "/revoada/standby/1", channel: "gossip" };

/** One stream for each copy. */
export const copyProtocol: Protocol = { name: "/revoada/standby-copy/1", channel: "bulk" };

/** One stream for each point, with the messages of a copy. An earlier release would answer that with its newest snapshot. */
export const pointProtocol: Protocol = { name: "/revoada/standby-point/1", channel: "bulk" };

/** One stream for each comparison of a copy with its primary. Since release 0.5.0. */
export const digestProtocol: Protocol = { name: "/revoada/standby-digests/1", channel: "bulk" };

export function encode(value: object): Uint8Array {
  return Buffer.from(JSON.stringify(value));
}

export function decode(bytes: Uint8Array): unknown {
  return JSON.parse(Buffer.from(bytes).toString());
}
