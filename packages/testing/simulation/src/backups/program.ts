/** A pod and its volume. Its files `head` and `tail` agree at every instant, as a database and its log do. */
import { mkdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { localVolume, type PersistentVolumeClaim } from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";

export const nodeName = "a";
/** The file `holes` of a program that is not frozen grows from one size to the other while tar reads it. */
export const holeBytes = { before: 2_048_000, after: 4_096_000 } as const;

const hooks = { "revoada.dev/backup-before": "before", "revoada.dev/backup-after": "after" };
const annotations = { plain: {}, hooked: hooks, unfrozen: { ...hooks, "revoada.dev/backup-freeze": "false" } };

export type Style = "plain" | "hooked" | "unfrozen";

export function stateIn(directory: string): string {
  return ["head", "tail"].map((name) => readFileSync(join(directory, name), "utf8")).join(" ");
}

export class Program {
  readonly claim: string;
  readonly uid: string;
  readonly path: string;
  style: Style;
  isLost = false;
  isFrozen = false;
  /** A process outside the pod writes to the volume. */
  hasIntruder = false;
  #version = 0;

  constructor(claim: string, uid: string, parent: string, style: Style) {
    this.claim = claim;
    this.uid = uid;
    this.path = join(parent, uid);
    this.style = style;
    mkdirSync(this.path, { recursive: true });
    writeFileSync(join(this.path, "holes"), "start");
    truncateSync(join(this.path, "holes"), holeBytes.after);
    this.write();
  }

  /** As {@link stateIn} returns it. */
  get state(): string {
    return `${this.uid}.${this.#version} ${this.uid}.${this.#version}`;
  }

  get pod(): Pod {
    const metadata = { ...this.#metadata, annotations: annotations[this.style] };
    const volumes = [{ name: "data", persistentVolumeClaim: { claimName: metadata.name } }];
    const spec = { nodeName, volumes, containers: [{ name: "main", image: "db" }] };
    return { apiVersion: "v1", kind: "Pod", metadata, spec, status: { phase: "Running" } };
  }

  get objects(): readonly KubernetesObject[] {
    const claim: PersistentVolumeClaim = { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: this.#metadata };
    const volume = localVolume(claim, undefined, { node: nodeName, path: this.path });
    const metadata = { ...volume.metadata, name: this.claim.replace("/", "-"), uid: this.uid };
    return [claim, { ...volume, metadata }, this.pod];
  }

  get #metadata(): { namespace: string; name: string; uid: string } {
    const [namespace = "", name = ""] = this.claim.split("/");
    return { namespace, name, uid: this.uid };
  }

  /** With only `tail`, the files are as a reader sees them whom a write overtakes. */
  write(files: readonly string[] = ["head", "tail"]): void {
    if (this.isLost) return;
    this.#version += 1;
    for (const name of files) writeFileSync(join(this.path, name), `${this.uid}.${this.#version}`);
    // Times of files are too coarse to tell two writes apart.
    writeFileSync(join(this.path, "log"), ".", { flag: "a" });
  }

  lose(): void {
    this.isLost = true;
    rmSync(this.path, { recursive: true, force: true });
  }
}
