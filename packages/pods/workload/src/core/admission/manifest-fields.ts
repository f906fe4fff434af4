import { isRecord } from "@revoada/utils";

const topFields = ["apiVersion", "kind", "metadata", "spec", "status"];
const metadataFields =
  `name namespace labels annotations uid resourceVersion generation creationTimestamp deletionTimestamp
  deletionGracePeriodSeconds finalizers ownerReferences managedFields generateName selfLink`.split(/\s+/);

function unknownIn(value: unknown, prefix: string, known: readonly string[]): readonly string[] {
  return Object.keys(isRecord(value) ? value : {}).flatMap((key) => (known.includes(key) ? [] : prefix + key));
}

/** Names the fields that a manifest of a face's own kind cannot have. Without `specFields`, the face checks its `spec`. */
export function unknownFieldsError(manifest: unknown, specFields?: readonly string[]): string | undefined {
  const { metadata, spec } = isRecord(manifest) ? manifest : {};
  const paths = [
    ...unknownIn(manifest, "", topFields),
    ...unknownIn(metadata, "metadata.", metadataFields),
    ...(specFields === undefined ? [] : unknownIn(spec, "spec.", specFields)),
  ];
  return paths.map((path) => `unknown field ${JSON.stringify(path)}`).join(", ") || undefined;
}
