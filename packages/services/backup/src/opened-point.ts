/** Presents a point of a project's history as a backup of its namespace, so that a copy can be made of it. */
import type { Manifest } from "./core/manifest.ts";
import { BackupError } from "./errors.ts";
import type { Job } from "./job.ts";
import type { OpenedNamespace } from "./restore-namespace.ts";

export async function openPoint(job: Job, namespace: string, claim: string, id: string): Promise<OpenedNamespace> {
  const { readAppPoint, nodeName, clusterId } = job.host;
  if (readAppPoint === undefined) throw new BackupError("BACKUP_REFUSED", `node ${nodeName} keeps no history of apps`);
  const point = await readAppPoint({ namespace, name: claim }, Number(id), job.signal);
  const { objects, atMs, node, estimatedBytes: bytes } = point;
  const name = `${namespace}/${claim}`;
  const manifest: Manifest = {
    version: 1,
    keys: "",
    settings: undefined,
    resourceBytes: 0,
    leasedKeys: [],
    nodes: [],
    blobs: [],
    lostBlobs: [],
    volumes: [{ volume: name, uid: undefined, name, node, copy: { bytes, method: "from a snapshot" } }],
  };
  async function* read(): AsyncGenerator<Uint8Array> {
    const count = job.begin(`volume ${name}`);
    for await (const chunk of point.archive()) {
      count(chunk.length);
      yield chunk;
    }
  }
  const summary = { id, cluster: clusterId, startedMs: atMs, state: "whole", bytes } as const;
  return { backup: { summary, manifest, notes: [], read }, saved: { objects, entries: new Map(), unreadable: [] } };
}
