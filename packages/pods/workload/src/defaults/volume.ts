import type {
  DownwardApiFile,
  PersistentVolumeClaimSpec,
  PersistentVolumeClaimTemplate,
  Volume,
  VolumeProjection,
} from "../types/volume.ts";
import { change, changeEach, fill } from "./fill.ts";

/** 0644. */
const defaultMode = 420;

function withFileDefaults(file: DownwardApiFile): DownwardApiFile {
  const field = change(file, "fieldRef", (one) => fill(one, { apiVersion: "v1" }));
  return change(field, "resourceFieldRef", (one) => fill(one, { divisor: "0" }));
}

function withProjectionDefaults(projection: VolumeProjection): VolumeProjection {
  const files = change(projection, "downwardAPI", (one) => changeEach(one, "items", withFileDefaults));
  return change(files, "serviceAccountToken", (one) => fill(one, { expirationSeconds: 3600 }));
}

/** Applies the defaults of a volume. */
export function withVolumeDefaults(volume: Volume): Volume {
  const hasSource = Object.entries(volume).some(
    ([key, value]) => key !== "name" && value !== null && value !== undefined,
  );
  let next: Volume = hasSource ? volume : { ...volume, emptyDir: {} };
  next = change(next, "secret", (one) => fill(one, { defaultMode }));
  next = change(next, "configMap", (one) => fill(one, { defaultMode }));
  next = change(next, "downwardAPI", (one) => changeEach(fill(one, { defaultMode }), "items", withFileDefaults));
  next = change(next, "projected", (one) => changeEach(fill(one, { defaultMode }), "sources", withProjectionDefaults));
  return change(next, "hostPath", (one) => ({ type: "", ...one }));
}

/** Applies the defaults of a claim or claim template. */
export function withClaimDefaults<Type extends PersistentVolumeClaimTemplate>(claim: Type): Type {
  return {
    ...claim,
    spec: fill(claim.spec ?? {}, { volumeMode: "Filesystem" }),
    status: fill(claim.status ?? {}, { phase: "Pending" }),
  };
}

/** Gives a new claim its data source in both fields: the snapshot controller reads one, and populators the other. */
export function withDataSources(spec: PersistentVolumeClaimSpec): PersistentVolumeClaimSpec {
  const source = spec.dataSourceRef ?? spec.dataSource;
  if (!source || Object.hasOwn(source, "namespace")) return spec;
  return { dataSource: { ...source }, dataSourceRef: { ...source }, ...spec };
}
