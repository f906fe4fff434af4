import { type CatalogEntry, InvalidValueError, type NodeId, parseNodeId } from "@revoada/fabric";
import { sessionTimings } from "@revoada/fabric/internal";
import { parseMap, prefixRange } from "./private-keys.ts";

/** The owner of this package's private keys: `privateCatalog(catalog, workloadKeys)`. */
export const workloadKeys: string = "workload";

/** How long a node's session lease is granted for, unless the strategy's `sessions` say otherwise. */
export const sessionTtlMs: number = sessionTimings().ttlMs;
/** How often the node renews it. */
export const sessionRenewMs: number = 1_000;
/** How long the session lasts from the start of a planned restart of the daemon. */
export const sessionRestartTtlMs: number = 120_000;
/** The `version` of the sessions that this release writes. */
export const sessionVersion: number = 2;

/**
 * A node's permission to run singleton pods. It is stored under {@link sessionKey} with a lease; only a missing key
 * proves that it has ended.
 */
export interface NodeSession {
  readonly node: NodeId;
  /** During a planned restart, the wall time until which the node's pods are not replaced. */
  readonly backByMs?: number;
  /** Only the controllers of 0.6.0 read it: without it, they offer no patience. */
  readonly version?: number;
}

/** Assigns a singleton pod to the only node that may run it. */
export interface PodClaim {
  readonly node: string;
  readonly namespace: string;
  readonly name: string;
  /** The group in which the claim counts, such as `Deployment.apps shop/web`. */
  readonly group: string;
}

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** All sessions of nodes, as a range of private keys. */
export const sessionRange: { readonly start: Uint8Array; readonly end: Uint8Array } = prefixRange("session/");
/** All claims, as a range of private keys. */
export const claimRange: { readonly start: Uint8Array; readonly end: Uint8Array } = prefixRange("claim/");

/** The key of a node's session, by node name. */
export function sessionKey(node: string): Uint8Array {
  return encoder.encode(`session/${node}`);
}

/** The key of a pod's claim. */
export function claimKey(podUid: string): Uint8Array {
  return encoder.encode(`claim/${podUid}`);
}

/** Rewritten once all pods from before a restore must have stopped. Only claims with a higher revision are valid. */
export const epochKey: Uint8Array = encoder.encode("epoch");

/** More revisions than a cluster ever has. */
const revisionsOfEpoch = 2 ** 40;

/** Parses the epoch counter, which survives restores. */
export function epochNumber(value: Uint8Array | undefined): number {
  return value === undefined ? 0 : Number(decoder.decode(value));
}

/**
 * The fencing token of a claim. It exceeds all earlier tokens, including those of a cluster whose backup was restored
 * into this one.
 */
export function fencingToken(claim: Pick<CatalogEntry, "modRevision">, epoch: CatalogEntry | undefined): number {
  return epochNumber(epoch?.value) * revisionsOfEpoch + claim.modRevision;
}

/** The node name of a session key, or the pod uid of a claim key. */
export function subjectOfKey(key: Uint8Array): string {
  const text = decoder.decode(key);
  return text.slice(text.indexOf("/") + 1);
}

export function encodeSession(session: NodeSession): Uint8Array {
  return encoder.encode(JSON.stringify(session));
}

/** Throws `FABRIC_INVALID_VALUE`. */
export function parseSession(bytes: Uint8Array): NodeSession {
  const { node, backByMs, version } = parseMap(bytes, "session");
  return {
    node: parseNodeId(node, "session.node"),
    ...(typeof backByMs === "number" ? { backByMs } : {}),
    ...(typeof version === "number" ? { version } : {}),
  };
}

export function encodeClaim(claim: PodClaim): Uint8Array {
  return encoder.encode(JSON.stringify(claim));
}

/** Throws `FABRIC_INVALID_VALUE`. */
export function parseClaim(bytes: Uint8Array): PodClaim {
  const claim = parseMap(bytes, "claim");
  const text = (name: string): string => {
    const value = claim[name];
    if (typeof value === "string") return value;
    throw new InvalidValueError(`claim.${name}`, value, "a text");
  };
  return { node: text("node"), namespace: text("namespace"), name: text("name"), group: text("group") };
}
