/** What `revoada notify` does on the node. */
import { isFabricError } from "@revoada/fabric";
import { bestConsistency, hasReplica } from "@revoada/service-kit/internal";
import { queuedFor, withFailure } from "./core/journal.ts";
import { testDraft } from "./delivery-queue.ts";
import { NotifyError } from "./errors.ts";
import { hasQuorum, type NotifyHost } from "./host.ts";
import type { TargetLine, TargetOrder } from "./methods.ts";
import type { TargetEntry } from "./records.ts";
import { send } from "./send/send.ts";
import { findTarget, Store, type Stored } from "./store.ts";
import { parseName, parseTarget, serverOf, type Target } from "./target.ts";

export class Commands {
  readonly #host: NotifyHost;
  readonly #store: Store;

  constructor(host: NotifyHost) {
    this.#host = host;
    this.#store = new Store(host);
  }

  async add(order: TargetOrder): Promise<{ readonly name: string }> {
    const target = parseTarget(order);
    await this.#store.add(target);
    return { name: target.name };
  }

  async remove(name: string): Promise<{ readonly name: string }> {
    await this.#store.remove(parseName(name));
    return { name };
  }

  async list(): Promise<readonly TargetLine[]> {
    const stored = await this.#read();
    return Promise.all(
      stored.targets.map((entry) => this.#lineOf(entry, stored, async () => stored.journal.failures[entry.id])),
    );
  }

  async test(name: string | undefined): Promise<readonly TargetLine[]> {
    const stored = await this.#read();
    const entries = name === undefined ? stored.targets : [findTarget(stored.targets, parseName(name))];
    if (entries.length === 0)
      throw new NotifyError("NOTIFY_NOT_FOUND", "there is no target. See: revoada notify add --help");
    const message = this.#store.stamp(testDraft(this.#host.node.name));
    const lines = entries.map((entry) =>
      this.#lineOf(entry, stored, async (target) => {
        await send(target, message, this.#host);
        // Once its messages have expired, nothing else ends the problem.
        if (entry.id in stored.journal.failures && !this.#lacksQuorum())
          await this.#store.update((journal) => withFailure(journal, entry.id, undefined));
        return undefined;
      }),
    );
    return Promise.all(lines);
  }

  #lacksQuorum(): boolean {
    return hasReplica(this.#host, this.#host.node.id) && !hasQuorum(this.#host);
  }

  async #read(): Promise<Stored> {
    return this.#store.read(await bestConsistency(this.#host));
  }

  async #lineOf(
    entry: TargetEntry,
    { journal }: Stored,
    errorOf: (target: Target) => Promise<string | undefined>,
  ): Promise<TargetLine> {
    const line = { name: entry.name, kind: entry.kind, queued: queuedFor(journal, entry.id).length };
    let destination: string | undefined;
    try {
      const target = await this.#store.open(entry);
      destination = target.mail ? `${target.mail.to} via ${serverOf(target)}` : serverOf(target);
      return { ...line, destination, error: await errorOf(target) };
    } catch (error) {
      if (!isFabricError(error)) throw error;
      return { ...line, destination, error: error.message };
    }
  }
}
