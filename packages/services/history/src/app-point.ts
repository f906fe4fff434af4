/** Gives a point of a project to the backup service, which makes a copy of the app from it. */
import type { AppPointSource } from "@revoada/backup/internal";
import type { ServiceHost } from "@revoada/fabric";
import { type ClaimName, standbyKey } from "@revoada/pod-host/internal/keys";
import { readPointFiles } from "@revoada/pod-host/internal/volumes";
import { withRestoredImages } from "@revoada/workload/internal/images";
import { refuse } from "./core/refusal.ts";
import { manifestsOf, obstacleOf } from "./points.ts";
import { readSource } from "./project.ts";
import { listObjects, readObject } from "./reader.ts";
import { Store } from "./store.ts";

/** Works on any node that can decrypt Secrets. */
export async function readAppPoint(host: ServiceHost, claim: ClaimName, number: number): Promise<AppPointSource> {
  const { namespace, name } = claim;
  const store = new Store(host, namespace);
  const source = await readSource({ host, namespace, store });
  if (source !== undefined && "absence" in source) refuse(source.absence);
  if (source?.pool?.claim.name !== name)
    refuse(`only the claim of a Compose project has its objects in its points. See: revoada volume fetch`);
  const manifest = manifestsOf(source, await store.manifests()).get(number);
  const obstacle = obstacleOf(manifest);
  if (manifest === undefined || obstacle !== undefined) refuse(`point ${number} cannot be copied: ${obstacle}`);
  const { objects, images } = await store.load(manifest);
  // A point has neither of these.
  const claims = await listObjects(host, { group: "", kind: "PersistentVolumeClaim", namespace });
  const home = await readObject(host, { kind: "Namespace", name: namespace });
  const { usedBytes = 0 } = (await host.service(standbyKey)?.describe(source.id)) ?? {};
  return {
    objects: [...objects.map((one) => withRestoredImages(one, images)), ...claims, ...(home ? [home] : [])],
    atMs: manifest.atMs,
    node: source.pool.primary,
    estimatedBytes: usedBytes,
    archive: () => readPointFiles(host, claim, { point: number, path: "/", action: "fetch" }, host.signal),
  };
}
