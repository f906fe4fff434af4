/**
 * A singleton on a standby volume is paused instead of stopped when its node's session and its patience run out.
 *
 * To the controllers a paused pod has stopped, so nothing is recorded. It resumes only under a session, and with the claim that it was started with.
 */
import type { Pod } from "../types/pod.ts";

/** The longest pause, in seconds. Written by controllers. */
const pauseAnnotation = "revoada.dev/pause-limit";

/** A paused program keeps its connections open, and with them the locks on other servers that its replacement may wait for. */
const limitSeconds = 600;

/** For how long the pod may be paused. 0 if it is stopped instead. */
export function pauseLimitMs({ metadata }: Pod): number {
  const text = metadata.annotations?.[pauseAnnotation] ?? "";
  return /^\d{1,6}$/.test(text) ? Math.min(Number(text), limitSeconds) * 1000 : 0;
}

/** The pod with or without the offer of a pause; the same object if nothing changes. */
export function withPause(pod: Pod, mayPause: boolean): Pod {
  const { [pauseAnnotation]: before, ...others } = pod.metadata.annotations ?? {};
  const text = mayPause ? String(limitSeconds) : undefined;
  if (text === before) return pod;
  const annotations = text === undefined ? others : { ...others, [pauseAnnotation]: text };
  return { ...pod, metadata: { ...pod.metadata, annotations } };
}
