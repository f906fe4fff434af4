/** Targets and the journal in the catalog. Private keys are served by no face, and those below `secret/` are encrypted before they reach the log. */
import type { CatalogEntry, CatalogOperation, Compare, Consistency, PrivateCatalog } from "@revoada/fabric";
import { privateCatalog } from "@revoada/fabric/objects";
import { Mutex, unlessFromFuture } from "@revoada/utils";
import { emptyJournal, type Journal, pruned } from "./core/journal.ts";
import { type Draft, merge, type Message, toMessage } from "./core/message.ts";
import { NotifyError } from "./errors.ts";
import { type NotifyHost, serviceName, targetsKey } from "./host.ts";
import type { Target } from "./target.ts";

const maxTargets = 16;
const maxAttempts = 16;
const journalKey = Buffer.from("journal");
const secretKey = (id: string): Uint8Array => Buffer.from(`secret/${id}`);

/** What is not secret of a target. */
export interface TargetEntry extends Pick<Target, "name" | "kind"> {
  /** Random, so that a new target inherits nothing from an earlier one of its name. */
  readonly id: string;
  readonly addedMs: number;
}

export interface Stored {
  readonly targets: readonly TargetEntry[];
  readonly journal: Journal;
  /** False until the journal is first written, and after a restore. */
  readonly isJournalStored: boolean;
  /** Holds while nothing of this has changed. */
  readonly compare: readonly Compare[];
}

function put(key: Uint8Array, value: object): CatalogOperation {
  return { type: "put", key, value: Buffer.from(JSON.stringify({ version: 1, ...value })) };
}

function decode({ value }: CatalogEntry): unknown {
  return JSON.parse(Buffer.from(value).toString());
}

function unchanged(key: Uint8Array, entry: CatalogEntry | undefined): Compare {
  return { key, target: "modRevision", is: "=", value: entry?.modRevision ?? 0 };
}

export function findTarget(targets: readonly TargetEntry[], name: string): TargetEntry {
  const found = targets.find((one) => one.name === name);
  if (found !== undefined) return found;
  throw new NotifyError("NOTIFY_NOT_FOUND", `there is no target ${name}. To see them, run: revoada notify list`);
}

export class Store {
  readonly #host: NotifyHost;
  readonly #keys: PrivateCatalog;
  readonly #mutex = new Mutex();
  /** A replica without a vote cannot decrypt once the voters are gone. */
  readonly #secrets = new Map<string, Target>();

  constructor(host: NotifyHost) {
    this.#host = host;
    this.#keys = privateCatalog(host.catalog, serviceName);
  }

  async read(consistency: Consistency): Promise<Stored> {
    const { clock, signal } = this.#host;
    const written = await this.#keys.get(journalKey, { consistency, signal });
    const list = await this.#keys.get(targetsKey, { consistency, signal });
    const targets = list === undefined ? [] : (decode(list) as Pick<Stored, "targets">).targets;
    for (const id of this.#secrets.keys()) if (!targets.some((one) => one.id === id)) this.#secrets.delete(id);
    const compare = [unchanged(journalKey, written), unchanged(targetsKey, list)];
    // Only a restore writes both keys at one revision. The snapshot's queue and incidents are history then.
    if (written !== undefined && written.modRevision !== list?.modRevision)
      return { targets, journal: decode(written) as Journal, isJournalStored: true, compare };
    const addedMs = written === undefined ? targets[0]?.addedMs : undefined;
    return { targets, journal: emptyJournal(addedMs ?? clock.wallMs()), isJournalStored: false, compare };
  }

  /** Decrypts a target. A voter needs no quorum for it. */
  async open({ id, name }: TargetEntry): Promise<Target> {
    const known = this.#secrets.get(id);
    if (known !== undefined) return known;
    const entry = await this.#keys.get(secretKey(id), { consistency: "stale", signal: this.#host.signal });
    if (entry === undefined) throw new NotifyError("NOTIFY_NOT_FOUND", `the target ${name} was removed`);
    const target = decode(entry) as Target;
    this.#secrets.set(id, target);
    return target;
  }

  add(target: Target): Promise<void> {
    const { name, kind } = target;
    const entry: TargetEntry = { id: this.newId(), name, kind, addedMs: Math.round(this.#host.clock.wallMs()) };
    return this.#write("linearizable", ({ targets }) => {
      if (targets.some((one) => one.name === name))
        throw new NotifyError("NOTIFY_INVALID", `the target ${name} exists. Remove it, or choose another --name`);
      if (targets.length >= maxTargets)
        throw new NotifyError("NOTIFY_INVALID", `a cluster has at most ${maxTargets} targets`);
      return [put(targetsKey, { targets: [...targets, entry] }), put(secretKey(entry.id), target)];
    });
  }

  remove(name: string): Promise<void> {
    return this.#write("linearizable", (stored) => {
      const { id } = findTarget(stored.targets, name);
      const targets = stored.targets.filter((one) => one.id !== id);
      if (targets.length > 0) return [put(targetsKey, { targets }), { type: "delete", key: secretKey(id) }];
      return [targetsKey, journalKey, secretKey(id)].map((key) => ({ type: "delete", key }));
    });
  }

  /** Changes the journal and queues the drafts, in one write or none. `change` may be called again. */
  update(change: (journal: Journal) => Journal & { readonly drafts?: readonly Draft[] }): Promise<void> {
    return this.#write("stale", ({ targets, journal, isJournalStored }) => {
      if (targets.length === 0) return [];
      const nowMs = this.#host.clock.wallMs();
      const { drafts = [], ...changed } = change({
        ...journal,
        sinceMs: unlessFromFuture(journal.sinceMs, nowMs) ?? nowMs,
      });
      const receivers = targets.filter(({ kind }) => kind !== "heartbeat").map(({ id }) => id);
      const added = merge(drafts).map((draft) => ({ message: this.stamp(draft), targets: receivers }));
      const ids = targets.map(({ id }) => id);
      const next = pruned({ ...changed, queue: [...changed.queue, ...added] }, ids, nowMs);
      return isJournalStored && JSON.stringify(next) === JSON.stringify(journal) ? [] : [put(journalKey, next)];
    });
  }

  stamp(draft: Draft, id: string = this.newId()): Message {
    const { cluster, clock } = this.#host;
    return toMessage(draft, {
      id,
      cluster: cluster.origin().genesis.clusterId.slice(0, 12),
      timeMs: Math.round(clock.wallMs()),
    });
  }

  newId(): string {
    return this.#host.random.bytes(8).toHex();
  }

  #write(firstRead: Consistency, plan: (stored: Stored) => readonly CatalogOperation[]): Promise<void> {
    return this.#mutex.run(async () => {
      for (let attempt = 0; attempt < maxAttempts; attempt += 1) {
        const stored = await this.read(attempt === 0 ? firstRead : "linearizable");
        const transaction = { compare: stored.compare, then: plan(stored), else: [] };
        if (transaction.then.length === 0) return;
        if ((await this.#keys.txn(transaction, { signal: this.#host.signal })).succeeded) return;
      }
      throw new NotifyError("NOTIFY_BUSY", `the notifications changed ${maxAttempts} times during one write`);
    });
  }
}
