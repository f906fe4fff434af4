/**
 * Patience is the time by which a singleton outlasts its node's session.
 *
 * Controllers offer it in an annotation of the pod. The agent records what it takes under {@link patienceKey} before it uses it, and lowers the record
 * only after it has lowered the runtime's deadline. Controllers go by the record, so a node that is cut off never has more than they assume.
 */
import { InvalidValueError } from "@revoada/fabric";
import type { Pod } from "../types/pod.ts";
import { parseMap, prefixRange } from "./private-keys.ts";

/** A number of seconds, or `unlimited`. Written by controllers. */
const patienceAnnotation = "revoada.dev/patience";
const unlimited = "unlimited";

/** Milliseconds by pod uid; `Infinity` for a pod that is never stopped for lack of a session. */
export type NodePatience = ReadonlyMap<string, number>;

/** The records of all nodes, as a range of private keys. */
export const patienceRange: { readonly start: Uint8Array; readonly end: Uint8Array } = prefixRange("patience/");

/** The key of a node's record, by node name. It has no lease, and is absent while the record is empty. */
export function patienceKey(node: string): Uint8Array {
  return new TextEncoder().encode(`patience/${node}`);
}

function format(patienceMs: number): string {
  return patienceMs === Infinity ? unlimited : String(Math.ceil(patienceMs / 1000));
}

function parse(text: unknown): number | undefined {
  if (text === unlimited) return Infinity;
  return typeof text === "string" && /^\d{1,9}$/.test(text) ? Number(text) * 1000 : undefined;
}

/** The patience that a pod is offered, in milliseconds. */
export function offeredPatienceMs({ metadata }: Pod): number {
  return parse(metadata.annotations?.[patienceAnnotation]) ?? 0;
}

/** The pod with this offer; the same object if it has it already. */
export function withPatience(pod: Pod, patienceMs: number): Pod {
  const { [patienceAnnotation]: before, ...others } = pod.metadata.annotations ?? {};
  const text = patienceMs <= 0 ? undefined : format(patienceMs >= 1e11 ? Infinity : patienceMs);
  if (text === before) return pod;
  const annotations = text === undefined ? others : { ...others, [patienceAnnotation]: text };
  return { ...pod, metadata: { ...pod.metadata, annotations } };
}

export function encodePatience(patience: NodePatience): Uint8Array {
  const entries = [...patience].map(([uid, patienceMs]) => [uid, format(patienceMs)]);
  return new TextEncoder().encode(JSON.stringify(Object.fromEntries(entries)));
}

/** Throws `FABRIC_INVALID_VALUE`. */
export function parsePatience(bytes: Uint8Array): NodePatience {
  const entries = Object.entries(parseMap(bytes, "patience")).map(([uid, text]): [string, number] => {
    const patienceMs = parse(text);
    if (patienceMs === undefined) throw new InvalidValueError(`patience.${uid}`, text, `seconds or "${unlimited}"`);
    return [uid, patienceMs];
  });
  return new Map(entries);
}
