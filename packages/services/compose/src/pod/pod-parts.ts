import type { KeyToPath, Secret, Volume, VolumeMount } from "@revoada/workload/internal/objects";
import type { Context } from "../context.ts";
import { shippingLimits } from "../limits.ts";
import { digest } from "../names.ts";
import { metadataOf, type Service } from "../project.ts";

export interface ShippedFile {
  /** Relative to the mount, and empty if the file itself is mounted. */
  readonly path: string;
  readonly mode: number;
  readonly content: Uint8Array;
}

/** Mounting this instead of the volume's root hides the links, such as `..data`, through which a node updates it. */
export const shippedRoot = "files";

function inBatches(files: readonly ShippedFile[]): readonly (readonly ShippedFile[])[] {
  const batches: ShippedFile[][] = [];
  let freeBytes = -1;
  for (const file of files) {
    if (file.content.length > freeBytes) {
      batches.push([]);
      freeBytes = shippingLimits.fileBytes;
    }
    batches.at(-1)?.push(file);
    freeBytes -= file.content.length;
  }
  return batches;
}

/** Collects the volumes and Secrets that the containers of one pod need. */
export class PodParts {
  readonly secrets: Secret[] = [];
  readonly volumes: Map<string, Volume> = new Map();
  readonly #context: Context;
  readonly #owner: Service;

  constructor(context: Context, owner: Service) {
    this.#context = context;
    this.#owner = owner;
  }

  /** Returns its name, which follows from the content: a change replaces the pod, and the old pod keeps its values. */
  addSecret(purpose: string, values: readonly (readonly [string, Uint8Array | string])[]): string {
    const data = Object.fromEntries(values.map(([key, value]) => [key, Buffer.from(value).toString("base64")]));
    const name = `${this.#owner.objectName}-${purpose}-${digest([this.#context.namespace, data])}`;
    const metadata = metadataOf(this.#context, name, this.#owner);
    this.secrets.push({ apiVersion: "v1", kind: "Secret", metadata, type: "Opaque", immutable: true, data });
    return name;
  }

  /** Returns its name. Mounts with the same `identity` share a volume. */
  addVolume(prefix: string, source: Omit<Volume, "name">, identity: unknown = source): string {
    const name = `${prefix}-${digest(identity)}`;
    this.volumes.set(name, { name, ...source });
    return name;
  }

  /** Returns the name of a projected volume. Files that get another `owner` need a volume of their own. */
  addFiles(sources: NonNullable<NonNullable<Volume["projected"]>["sources"]>, owner?: object): string {
    const source = { projected: { sources } };
    return this.addVolume("files", source, owner === undefined ? source : [source, owner]);
  }

  ship(files: readonly ShippedFile[], mountPath: string, owner?: object): VolumeMount {
    if (files.length === 0) return { name: this.addVolume("empty", { emptyDir: {} }), mountPath, readOnly: true };
    const sorted = files.toSorted((one, other) => (one.path < other.path ? -1 : 1));
    const sources = inBatches(sorted).map((batch) => {
      const values = batch.map(({ content }, index) => [`file-${index}`, content] as const);
      const items = batch.map(({ path, mode }, index): KeyToPath => {
        return { key: `file-${index}`, path: path === "" ? shippedRoot : `${shippedRoot}/${path}`, mode };
      });
      return { secret: { name: this.addSecret("files", values), items } };
    });
    const name = this.addFiles(sources, owner);
    return { name, mountPath, subPath: shippedRoot, readOnly: true };
  }
}
