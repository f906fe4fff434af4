import { join } from "node:path";
import { readJsonFile, replaceFile } from "@revoada/fabric/node";

/** How the watchdog pauses a container. */
export interface Pause {
  /** The directory of its cgroup of version 2. */
  readonly group: string;
  readonly limitMs: number;
}

interface RunningContainer {
  readonly id: string;
  readonly status: { readonly pod: string };
  readonly pauseGroup: string | undefined;
}

/** The daemon's side of the watchdog's file `pauses`. It lists a container only once that runs, because a frozen start would hang in the runtime. */
export class Pauses {
  readonly #file: string;
  /** By pod. */
  readonly #limitsMs = new Map<string, number>();
  #written: Readonly<Record<string, Pause>>;

  constructor(directory: string) {
    this.#file = join(directory, "pauses");
    this.#written = readJsonFile<Record<string, Pause>>(this.#file) ?? {};
  }

  allow(pod: string, limitMs: number): void {
    this.#limitsMs.set(pod, limitMs);
  }

  forget(pod: string): void {
    this.#limitsMs.delete(pod);
  }

  /** Lists those of the containers that may be paused, by the word of this daemon or of the previous one. */
  update(containers: readonly RunningContainer[]): void {
    const next: Record<string, Pause> = {};
    for (const { id, status, pauseGroup: group } of containers) {
      const limitMs = this.#limitsMs.get(status.pod) ?? this.#written[id]?.limitMs ?? 0;
      if (limitMs > 0 && group !== undefined) next[id] = { group, limitMs };
    }
    const text = JSON.stringify(next);
    if (text !== JSON.stringify(this.#written)) replaceFile(this.#file, text);
    this.#written = next;
  }
}
