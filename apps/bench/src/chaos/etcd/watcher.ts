import { closely, until } from "@revoada/harness";
import type { Etcd3, IWatchResponse } from "etcd3";
import { pause } from "../../host.ts";
import type { SeenPut } from "./verdict.ts";

const progressEveryMs = 50;

/** Watches all keys from the first revision. It asks for progress and resumes from there, as kube-apiserver does. */
export class Watcher implements AsyncDisposable {
  readonly findings: string[] = [];
  readonly #events: SeenPut[] = [];
  readonly #running: Promise<void>;
  #revision = 0;
  #stopped = false;

  constructor(client: Etcd3) {
    this.#running = this.#run(client);
  }

  /** Waits for all events up to a revision. */
  async eventsUpTo(revision: number): Promise<readonly SeenPut[]> {
    const isOver = (): boolean => this.#revision >= revision || this.findings.length > 0;
    await until(`a watch to reach revision ${revision}`, async () => isOver() || undefined, closely(30_000));
    return this.#events.filter((event) => event.revision <= revision);
  }

  async #run(client: Etcd3): Promise<void> {
    while (!this.#stopped) {
      const stream = await client.watchClient.watch();
      const ended = new AbortController();
      stream.on("error", () => ended.abort()).on("end", () => ended.abort());
      stream.on("data", (response) => ended.signal.aborted || this.#receive(response));
      stream.write({
        create_request: { key: Buffer.of(0), range_end: Buffer.of(0), start_revision: this.#revision + 1 },
      });
      while (!ended.signal.aborted && !this.#stopped) {
        stream.write({ progress_request: {} });
        await pause(progressEveryMs);
      }
      stream.cancel();
    }
  }

  #receive({ created, canceled, cancel_reason, compact_revision, events, header }: IWatchResponse): void {
    if (canceled) this.findings.push(`a watch was canceled (compacted at ${compact_revision}): ${cancel_reason}`);
    else if (!created && events.length === 0) this.#revision = Math.max(this.#revision, Number(header.revision));
    for (const { kv } of events) {
      const revision = Number(kv.mod_revision);
      if (revision <= this.#revision) this.findings.push(`event ${revision} came after revision ${this.#revision}`);
      this.#revision = revision;
      this.#events.push({ key: String(kv.key), value: String(kv.value), revision, version: Number(kv.version) });
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped = true;
    await this.#running;
  }
}
