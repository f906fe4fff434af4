import type { ResourceRef } from "@revoada/fabric";
import { updateObject } from "@revoada/fabric/objects";
import { ignore, toPlain } from "@revoada/utils";
import { type HistoryRequest, type HistoryRequestStatus, refOf } from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";
import type { HistoryHost } from "./host.ts";

export function hasEnded({ status }: HistoryRequest): boolean {
  return status?.phase === "Succeeded" || status?.phase === "Failed";
}

/** Writes the status of one request, in order, and without holding up the work. */
export class StatusWriter {
  readonly #host: HistoryHost;
  readonly #ref: ResourceRef;
  readonly #uid: string | undefined;
  #status: HistoryRequestStatus;
  #writing: Promise<unknown> = Promise.resolve();

  constructor(host: HistoryHost, request: HistoryRequest) {
    this.#host = host;
    this.#ref = refOf(request);
    this.#uid = request.metadata.uid;
    this.#status = { ...request.status, phase: "Running" };
  }

  report(progress: Partial<HistoryRequestStatus>): void {
    const status = { ...this.#status, ...progress };
    this.#status = status;
    this.#writing = this.#writing.then(() => this.#write(status)).catch(ignore("the next status replaces it"));
  }

  async finish(outcome: HistoryRequestStatus): Promise<void> {
    await this.#writing;
    await this.#write({ ...this.#status, message: undefined, ...outcome });
  }

  /** A former leader must not reopen a request, and its owner may have deleted it. */
  async #write(status: HistoryRequestStatus): Promise<void> {
    const { objects, signal } = this.#host;
    signal.throwIfAborted();
    const change: Parameters<typeof updateObject>[2] = (stored) => {
      const request = stored && objectOf<HistoryRequest>(stored);
      if (request === undefined || request.metadata.uid !== this.#uid || hasEnded(request)) return "keep";
      return { ...stored?.value, status: toPlain(status) };
    };
    await updateObject(objects, this.#ref, change, { signal });
  }
}
