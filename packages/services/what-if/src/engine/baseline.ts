/** The snapshot, decoded and indexed once for all losses. */
import type { CatalogEntry, CatalogObject, FacePlugin } from "@revoada/fabric";
import { findResourceRef } from "@revoada/fabric/internal";
import { type ObjectCodec, privateKey } from "@revoada/fabric/objects";
import { defaultFormats } from "@revoada/format";
import { storedObjectCodec } from "@revoada/format/internal";
import { fieldOf, isDefect } from "@revoada/utils";
import { type DryRunContext, indexObjects } from "@revoada/workload/internal";
import { isPodActive, refText, workloadKeys } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import type { Snapshot } from "../snapshot.ts";
import type { ObjectsByKind } from "./catalog-copy.ts";
import { type Program, programOf } from "./program.ts";

/** Options of `predict`. */
export interface PredictOptions {
  /** The faces whose controllers and admission the cluster runs. */
  readonly faces?: readonly FacePlugin[];
  /** Default: that of a node's catalog. */
  readonly codec?: ObjectCodec;
}

/** A pod that has a node today. */
export interface PlacedPod {
  readonly pod: Pod;
  readonly uid: string;
  readonly node: string;
  readonly program: Program;
}

export interface Baseline extends Required<PredictOptions>, Pick<DryRunContext, "index" | "keys"> {
  readonly snapshot: Snapshot;
  readonly objects: ObjectsByKind;
  /** By uid. */
  readonly pods: ReadonlyMap<string, PlacedPod>;
  /** The `refText` of each Secret and ConfigMap. */
  readonly sources: ReadonlySet<string>;
  /** Those that hold for any loss. */
  readonly unknowns: readonly string[];
}

/** Undefined for bytes that are no object, which the controllers skip too. */
function decoded(
  { key, value, modRevision, createRevision, lease }: CatalogEntry,
  codec: ObjectCodec,
): CatalogObject | undefined {
  const ref = findResourceRef(key);
  try {
    return (
      ref && { ref, revision: modRevision, createRevision, value: codec.decode(value, ref), ...(lease && { lease }) }
    );
  } catch (error) {
    if (isDefect(error)) throw error;
    return undefined;
  }
}

/** The parameters of a policy can be of any kind, and are not copied. */
function needsParameters({ ref, value }: CatalogObject): boolean {
  return ref.kind.endsWith("AdmissionPolicy") && Boolean(fieldOf(value["spec"], "paramKind"));
}

export function baselineOf(snapshot: Snapshot, options: PredictOptions): Baseline {
  const { faces = [], codec = storedObjectCodec(defaultFormats()) } = options;
  const all = snapshot.objects.flatMap((entry) => decoded(entry, codec) ?? []);
  const used = all.filter((object) => !needsParameters(object));
  const objects = new Map<string, Map<string, CatalogObject>>();
  for (const object of used)
    objects.set(object.ref.kind, (objects.get(object.ref.kind) ?? new Map()).set(refText(object.ref), object));
  const prefixLength = privateKey(workloadKeys, Uint8Array.of(0)).length - 1;
  const keys = snapshot.workloadKeys.map((entry) => ({ ...entry, key: entry.key.subarray(prefixLength) }));
  const index = indexObjects(used, keys);
  const pods = new Map<string, PlacedPod>();
  for (const { object: pod } of index.ofKind<Pod>("Pod")) {
    const { uid } = pod.metadata;
    const node = pod.spec.nodeName;
    if (uid !== undefined && node && isPodActive(pod))
      pods.set(uid, { pod, uid, node, program: programOf(pod, index) });
  }
  return {
    ...{ snapshot, faces, codec, objects, keys, index, pods },
    sources: new Set(snapshot.sourceKeys.flatMap((key) => findResourceRef(key) ?? []).map(refText)),
    unknowns: all
      .filter(needsParameters)
      .map(({ ref }) => `whether the policy ${ref.name}, which has parameters, admits the new pods`),
  };
}
