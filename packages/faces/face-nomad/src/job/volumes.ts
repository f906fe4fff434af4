// A `volume` of the type `csi` names a PersistentVolumeClaim of the job's namespace, whatever storage is behind it.
import { type Decoder, flag, struct, text, textOr } from "../decode.ts";
import { quote } from "../errors.ts";
import type { JobSpec, TaskGroup, VolumeRequest } from "./types.ts";

const accessModes = [
  "single-node-reader-only",
  "single-node-writer",
  "multi-node-reader-only",
  "multi-node-single-writer",
  "multi-node-multi-writer",
];

const common = struct({ Name: text, Type: textOr("host"), Source: text, ReadOnly: flag });
const ofClaim = struct({
  AccessMode: textOr("single-node-writer"),
  AttachmentMode: textOr("file-system"),
  PerAlloc: flag,
});

/** Host volumes lack the fields of claims, so that stored jobs compare as equal. */
export const volumeRequest: Decoder<VolumeRequest> = (value, path) => {
  const request = common(value, path);
  return isClaim(request) ? { ...request, ...ofClaim(value, path) } : request;
};

export function isClaim(request: VolumeRequest | undefined): boolean {
  return request?.Type === "csi";
}

export function claimRequests(group: TaskGroup | undefined): readonly VolumeRequest[] {
  return Object.values(group?.Volumes ?? {}).filter(isClaim);
}

/** Nomad's suffix `[0]` is not allowed in the name of a claim. */
export function claimName({ Source, PerAlloc }: VolumeRequest, slot: number): string {
  return PerAlloc === true ? `${Source}-${slot}` : Source;
}

export function isSingleNode({ AccessMode = "" }: VolumeRequest): boolean {
  return AccessMode.startsWith("single-node");
}

export function isSoleWriter({ AccessMode, ReadOnly }: VolumeRequest): boolean {
  return !ReadOnly && AccessMode !== "multi-node-multi-writer";
}

/** True if an allocation has to stop before its replacement may have its volumes. */
export function hasExclusiveClaim(group: TaskGroup | undefined): boolean {
  return claimRequests(group).some((request) => isSingleNode(request) || isSoleWriter(request));
}

function* requestErrors(job: JobSpec, group: TaskGroup, request: VolumeRequest): Generator<string> {
  const { Source, AccessMode = "", AttachmentMode = "", ReadOnly, PerAlloc = false } = request;
  if (!/^[a-z0-9]([-.a-z0-9]{0,240}[a-z0-9])?$/.test(Source))
    yield `source ${quote(Source)} is not the name of a PersistentVolumeClaim`;
  if (!accessModes.includes(AccessMode)) yield `access_mode ${quote(AccessMode)} is none of ${accessModes.join(", ")}`;
  if (AttachmentMode !== "file-system")
    yield `attachment_mode ${quote(AttachmentMode)} is not supported: use "file-system"`;
  if (AccessMode.endsWith("reader-only") && !ReadOnly) yield `${AccessMode} needs read_only = true`;
  if (PerAlloc && job.Type.startsWith("sys")) yield `per_alloc cannot be used in a ${job.Type} job`;
  if (!isSoleWriter(request)) return;
  if (group.Count > 1 && !PerAlloc) yield `${AccessMode} allows one writer, but count is ${group.Count}: set per_alloc`;
  if ((group.Update?.Canary ?? 0) > 0) yield `${AccessMode} allows one writer, so the group cannot have canaries`;
}

export function* claimErrors(job: JobSpec, group: TaskGroup): Generator<string> {
  for (const [name, request] of Object.entries(group.Volumes))
    for (const error of isClaim(request) ? requestErrors(job, group, request) : [])
      yield `volume ${quote(name)}: ${error}`;
}
