// Finds what a submitted job sets and its canonical form lacks, so that nothing is ignored in silence.
import { type Fields, isFields, own } from "../decode.ts";

/** Set by a server or a client, or passed on to other blocks. */
const consumed = new Set(
  `Status StatusDescription Stable Version VersionTag SubmitTime CreateIndex ModifyIndex JobModifyIndex NomadTokenID
  ConsulToken ConsulNamespace VaultToken VaultNamespace Reschedule Migrate CheckRestart Namespace Name Audience`
    .toLowerCase()
    .split(/\s+/),
);
const defaults: Fields<string> = { cluster: "default", propagationmode: "private" };

/** A job does its work without these, or fails in plain sight. */
const optionalFields = new Set(
  `UI Notes Weights TaggedAddresses Cluster Partition Kind Consul Identity InitialStatus SuccessBeforePassing
  FailuresBeforeWarning FailuresBeforeCritical Expose Advertise TLSServerName ScalingPolicies SecretsMB NUMA Enabled
  AccessMode AttachmentMode PropagationMode SELinuxLabel Chown GetterInsecure IgnoreCollision ChangeMode ChangeSignal
  Filepath ServiceName TTL`
    .toLowerCase()
    .split(/\s+/),
);

function isSet(value: unknown): boolean {
  return typeof value === "object" ? Object.values(value ?? {}).some(isSet) : Boolean(value);
}

function* dropped(given: unknown, kept: unknown, path: string): Generator<string> {
  if (given === kept) return;
  if (Array.isArray(given) && Array.isArray(kept))
    for (const [index, item] of given.entries()) yield* dropped(item, kept[index], path);
  if (!isFields(given) || !isFields(kept)) return;
  const known = new Map(Object.entries(kept).map(([key, item]) => [key.toLowerCase(), item]));
  for (const [key, item] of Object.entries(given)) {
    const name = key.toLowerCase();
    if (known.has(name)) yield* dropped(item, own(kept, key) ?? known.get(name), `${path}.${key.slice(0, 64)}`);
    else if (!consumed.has(name) && item !== own(defaults, name) && isSet(item)) yield `${path}.${key.slice(0, 64)}`;
  }
}

/** Paths without list positions, such as `Job.TaskGroups.Tasks.Schedule`. */
export function droppedFields(given: unknown, canonical: object): readonly string[] {
  return [...new Set(dropped(given, canonical, "Job"))].sort();
}

/** True if dropping the field deserves a warning and not a refusal. */
export function isOptionalField(path: string): boolean {
  return optionalFields.has(path.slice(path.lastIndexOf(".") + 1).toLowerCase());
}
