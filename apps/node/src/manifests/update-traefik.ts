import { defaultFormats } from "@revoada/format";
import { applyManifests } from "../apply-manifests.ts";
import { ignoreNotFound, valueOf } from "../cli/stored-resources.ts";
import type { NodeClient } from "../client.ts";
import { CliValueError } from "../errors.ts";
import { bundledTag, fieldAt, isFromManifest, olderTraefikIn, traefikRef } from "./traefik.ts";

/** Gives an older Traefik the bundled version, and changes nothing else. Resolves with a line for the user. Rejects with `CLI_INVALID_VALUE`. */
export async function updateTraefik(node: NodeClient, signal: AbortSignal): Promise<string> {
  const stored = await node.face.get(traefikRef, { signal }).catch(ignoreNotFound);
  const value = stored === undefined ? null : structuredClone(valueOf(stored));
  if (stored === undefined || !isFromManifest(value))
    throw new CliValueError("the cluster has no Traefik that came from revoada manifest traefik");
  const bundled = await bundledTag();
  const older = olderTraefikIn(fieldAt(value, "spec", "template"), bundled);
  if (older === undefined) return `unchanged: its image names no older version than ${bundled}`;
  Object.assign(older.container, { image: older.newImage });
  const body = defaultFormats()
    .get("json")
    .encode([{ ref: traefikRef, value }]);
  await applyManifests(node, { format: "json", body, ifRevision: stored.revision }, { signal });
  return `updating Traefik from ${older.tag} to ${older.newImage}. To follow it, run: revoada list pods -n traefik`;
}
