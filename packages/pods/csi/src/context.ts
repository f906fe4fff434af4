import type { VolumeContext } from "@revoada/fabric";

export interface CsiContext extends VolumeContext {
  /** Kubelet's directory, by the name that drivers know. */
  readonly root: string;
  /** Aborts when the mounter is disposed of. */
  readonly signal: AbortSignal;
}

/** A time as Kubernetes writes it. */
export function timestamp(wallMs: number): string {
  return new Date(wallMs).toISOString().replace(/\.\d+Z$/, "Z");
}
