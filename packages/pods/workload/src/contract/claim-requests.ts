/**
 * What the owner of a claim may ask of the controller of standby volumes, with annotations. A claim's request cannot shrink, and its class is
 * immutable. Only a class with `adjustable: "true"` grants these, so that a tenant cannot lift an administrator's limit.
 */
import { isRecord } from "@revoada/utils";
import type { PersistentVolumeClaim } from "../types/volume.ts";
import { isAdjustable } from "./standby-volume.ts";

/** On a claim: the most that its files may take, such as `20Gi`. Absent for no limit. */
export const sizeLimitAnnotation: string = "revoada.dev/size-limit";
/** On a claim: its `maxLoss`. Absent for none. */
export const maxLossAnnotation: string = "revoada.dev/max-loss";
/** On a local claim: the class that it is to get. The controller removes it when it has succeeded or given up. */
export const convertToAnnotation: string = "revoada.dev/convert-to";
/** On a claim: a {@link RequestState} in JSON. Absent once all that was asked for holds. */
export const requestStateAnnotation: string = "revoada.dev/request-state";
/** On a claim whose copy is optional: why no other node keeps one. */
export const noCopyAnnotation: string = "revoada.dev/no-copy";

/** Among the `declaredFeatures` of a Node that mounts standby volumes and knows adjustable classes. Its machine may still lack Btrfs. */
export const standbyFeature: string = "AdjustableStandbyVolumes";

const phases = ["asked", "checking", "copying", "refused"] as const;

/** How far the requests of a claim have got. */
export interface RequestState {
  /** A client writes `asked` to get an answer, also after a refusal. While `copying`, no pod starts on the claim. */
  readonly phase: (typeof phases)[number];
  /** The reason for a refusal. */
  readonly why?: string | undefined;
  /** The {@link wishOf} that was refused. */
  readonly wish?: string | undefined;
  /** The conversion failed after its pods had stopped. */
  readonly hasStoppedPods?: boolean | undefined;
}

/** Reads {@link requestStateAnnotation}. A text that is no state counts as `asked`, so the controller replaces it. */
export function requestStateOf({ metadata }: PersistentVolumeClaim): RequestState | undefined {
  const text = metadata.annotations?.[requestStateAnnotation];
  if (text === undefined) return undefined;
  try {
    const value: unknown = JSON.parse(text);
    const { phase, why, wish, hasStoppedPods } = isRecord(value) ? value : {};
    const textOf = (one: unknown): string | undefined => (typeof one === "string" ? one : undefined);
    return {
      phase: phases.find((one) => one === phase) ?? "asked",
      why: textOf(why),
      wish: textOf(wish),
      hasStoppedPods: hasStoppedPods === true || undefined,
    };
  } catch {
    return { phase: "asked" };
  }
}

/** The limit and the `maxLoss` that a claim asks for, as one text. */
export function wishOf({ metadata: { annotations = {} } }: PersistentVolumeClaim): string {
  return [sizeLimitAnnotation, maxLossAnnotation].map((key) => annotations[key] ?? "none").join(" ");
}

/** Returns the parameters with the `limit` and `maxLoss` of the claim, if they are adjustable. The values are not checked. */
export function adjustedParameters(
  parameters: Readonly<Record<string, string>>,
  { metadata: { annotations = {} } }: PersistentVolumeClaim,
): Readonly<Record<string, string>> {
  if (!isAdjustable(parameters)) return parameters;
  const { limit: _limit, maxLoss: _maxLoss, ...others } = parameters;
  const { [sizeLimitAnnotation]: limit = "none", [maxLossAnnotation]: maxLoss = "none" } = annotations;
  return { ...others, ...(limit !== "none" && { limit }), ...(maxLoss !== "none" && { maxLoss }) };
}
