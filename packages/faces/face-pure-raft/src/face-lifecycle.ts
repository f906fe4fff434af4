import { FaceNotRunningError } from "@revoada/control/internal";
import type { FaceManifest } from "@revoada/fabric";

/** Start and shutdown, which the local and the remote face share. */
export class FaceLifecycle {
  readonly manifest: FaceManifest;
  /** Aborts at shutdown; absent while the face is not running. */
  #life: AbortController | undefined;

  constructor(manifest: FaceManifest) {
    this.manifest = manifest;
  }

  isRunning(): boolean {
    return this.#life !== undefined;
  }

  async start(): Promise<void> {
    this.#life ??= new AbortController();
  }

  async shutdown(): Promise<void> {
    const life = this.#life;
    this.#life = undefined;
    life?.abort(new FaceNotRunningError(this.manifest.face.name));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.shutdown();
  }

  protected requireRunning(): AbortController {
    if (this.#life === undefined) throw new FaceNotRunningError(this.manifest.face.name);
    return this.#life;
  }
}
