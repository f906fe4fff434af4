import type { ResourceDocument } from "@revoada/fabric";
import { defaultFormats } from "@revoada/format";
import { applyManifests } from "../apply-manifests.ts";
import { ignoreNotFound, valueOf } from "../cli/stored-resources.ts";
import type { NodeClient } from "../client.ts";
import { CliValueError } from "../errors.ts";
import { readBundled } from "./bundled.ts";
import { bundledTag, fieldAt, guardRoleRef, isFromManifest, olderTraefikIn, traefikRef } from "./traefik.ts";

const providerFlag = "--providers.kubernetescrd=true";

/** The rights that guards need, as far as the cluster lacks them. */
async function missingForGuards(node: NodeClient, signal: AbortSignal): Promise<readonly ResourceDocument[]> {
  const documents = defaultFormats()
    .get("yaml")
    .decode(Buffer.from(await readBundled("traefik")), "traefik.yaml");
  const missing: ResourceDocument[] = [];
  for (const document of documents.filter(({ ref }) => ref.name === guardRoleRef.name))
    if ((await node.face.get(document.ref, { signal }).catch(ignoreNotFound)) === undefined) missing.push(document);
  return missing;
}

/** Adds the flag to a Traefik that gets its providers from flags. False if that changes nothing. */
function addProvider(template: unknown): boolean {
  const containers = fieldAt(template, "spec", "containers");
  const flags = (Array.isArray(containers) ? containers : [])
    .map((container) => fieldAt(container, "args"))
    .find((args) => Array.isArray(args) && /--providers\.kubernetesingress/i.test(args.join()));
  if (!Array.isArray(flags) || /--providers\.kubernetescrd/i.test(flags.join())) return false;
  flags.push(providerFlag);
  return true;
}

/** Gives an older Traefik the bundled version and what guards need, and changes nothing else. Resolves with a line for the user. Rejects with `CLI_INVALID_VALUE`. */
export async function updateTraefik(node: NodeClient, signal: AbortSignal): Promise<string> {
  const stored = await node.face.get(traefikRef, { signal }).catch(ignoreNotFound);
  const value = stored === undefined ? null : structuredClone(valueOf(stored));
  if (stored === undefined || !isFromManifest(value))
    throw new CliValueError("the cluster has no Traefik that came from revoada manifest traefik");
  const apply = async (documents: readonly ResourceDocument[], more: object = {}): Promise<void> => {
    const body = defaultFormats().get("json").encode(documents);
    await applyManifests(node, { format: "json", body, ...more }, { signal });
  };
  const missing = await missingForGuards(node, signal);
  if (missing.length > 0) await apply(missing);
  const bundled = await bundledTag();
  const template = fieldAt(value, "spec", "template");
  const older = olderTraefikIn(template, bundled);
  const lackedProvider = addProvider(template);
  if (older !== undefined) Object.assign(older.container, { image: older.newImage });
  if (older !== undefined || lackedProvider) await apply([{ ref: traefikRef, value }], { ifRevision: stored.revision });
  const changes = [
    ...(older === undefined ? [] : [`from ${older.tag} to ${older.newImage}`]),
    ...(lackedProvider || missing.length > 0 ? ["for logins and allow lists"] : []),
  ];
  if (changes.length === 0) return `unchanged: its image names no older version than ${bundled}`;
  return `updating Traefik ${changes.join(", and ")}. To follow it, run: revoada list pods -n traefik`;
}
