/** Reads and changes the targets and the journal. */
import type { Consistency } from "@revoada/fabric";
import { type RecordTransaction, transact } from "@revoada/service-kit";
import { Mutex, unlessFromFuture } from "@revoada/utils";
import { emptyJournal, type Journal, pruned } from "./core/journal.ts";
import { type Draft, merge, type Message, toMessage } from "./core/message.ts";
import { NotifyError } from "./errors.ts";
import type { NotifyHost } from "./host.ts";
import { journalRecord, type TargetEntry, targetList, targetSecrets } from "./records.ts";
import type { Target } from "./target.ts";

const maxTargets = 16;

export interface Stored {
  readonly targets: readonly TargetEntry[];
  readonly journal: Journal;
  /** False until the journal is first written, and after a restore. */
  readonly isJournalStored: boolean;
}

export function findTarget(targets: readonly TargetEntry[], name: string): TargetEntry {
  const found = targets.find((one) => one.name === name);
  if (found !== undefined) return found;
  throw new NotifyError("NOTIFY_NOT_FOUND", `there is no target ${name}. To see them, run: revoada notify list`);
}

export class Store {
  readonly #host: NotifyHost;
  readonly #mutex = new Mutex();
  /** A replica without a vote cannot decrypt once the voters are gone. */
  readonly #secrets = new Map<string, Target>();

  constructor(host: NotifyHost) {
    this.#host = host;
  }

  read(consistency: Consistency): Promise<Stored> {
    return transact(this.#host, (records) => this.#read(records), { consistency });
  }

  /** Decrypts a target. A voter needs no quorum for it. */
  async open({ id, name }: TargetEntry): Promise<Target> {
    const known = this.#secrets.get(id);
    if (known !== undefined) return known;
    const target = await targetSecrets.at(id).get(this.#host, { consistency: "stale" });
    if (target === undefined) throw new NotifyError("NOTIFY_NOT_FOUND", `the target ${name} was removed`);
    this.#secrets.set(id, target);
    return target;
  }

  add(target: Target): Promise<void> {
    const { name, kind } = target;
    const entry: TargetEntry = { id: this.newId(), name, kind, addedMs: Math.round(this.#host.clock.wallMs()) };
    return this.#write("linearizable", ({ targets }, records) => {
      if (targets.some((one) => one.name === name))
        throw new NotifyError("NOTIFY_INVALID", `the target ${name} exists. Remove it, or choose another --name`);
      if (targets.length >= maxTargets)
        throw new NotifyError("NOTIFY_INVALID", `a cluster has at most ${maxTargets} targets`);
      records.set(targetList, { targets: [...targets, entry] });
      records.set(targetSecrets.at(entry.id), target);
    });
  }

  remove(name: string): Promise<void> {
    return this.#write("linearizable", (stored, records) => {
      const { id } = findTarget(stored.targets, name);
      const targets = stored.targets.filter((one) => one.id !== id);
      records.set(targetList, targets.length > 0 ? { targets } : undefined);
      if (targets.length === 0) records.set(journalRecord, undefined);
      records.set(targetSecrets.at(id), undefined);
    });
  }

  /** Changes the journal and queues the drafts, in one write or none. `change` may be called again. */
  update(change: (journal: Journal) => Journal & { readonly drafts?: readonly Draft[] }): Promise<void> {
    return this.#write("stale", ({ targets, journal, isJournalStored }, records) => {
      if (targets.length === 0) return;
      const nowMs = this.#host.clock.wallMs();
      const { drafts = [], ...changed } = change({
        ...journal,
        sinceMs: unlessFromFuture(journal.sinceMs, nowMs) ?? nowMs,
      });
      const receivers = targets.filter(({ kind }) => kind !== "heartbeat").map(({ id }) => id);
      const added = merge(drafts).map((draft) => ({ message: this.stamp(draft), targets: receivers }));
      const ids = targets.map(({ id }) => id);
      const next = pruned({ ...changed, queue: [...changed.queue, ...added] }, ids, nowMs);
      if (!isJournalStored || JSON.stringify(next) !== JSON.stringify(journal)) records.set(journalRecord, next);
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

  async #read(records: RecordTransaction): Promise<Stored> {
    const written = await records.read(journalRecord);
    const list = await records.read(targetList);
    const targets = list?.value.targets ?? [];
    for (const id of this.#secrets.keys()) if (!targets.some((one) => one.id === id)) this.#secrets.delete(id);
    // Only a restore writes both keys at one revision. The snapshot's queue and incidents are history then.
    // `isRestored` cannot tell: journals that were stored without a blank before them would count as restored.
    if (written !== undefined && written.revision !== list?.revision)
      return { targets, journal: written.value, isJournalStored: true };
    const addedMs = written === undefined ? targets[0]?.addedMs : undefined;
    return { targets, journal: emptyJournal(addedMs ?? this.#host.clock.wallMs()), isJournalStored: false };
  }

  #write(consistency: Consistency, plan: (stored: Stored, records: RecordTransaction) => void): Promise<void> {
    const conflict = (attempts: number): Error =>
      new NotifyError("NOTIFY_BUSY", `the notifications changed ${attempts} times during one write`);
    return this.#mutex.run(() =>
      transact(this.#host, async (records) => plan(await this.#read(records), records), { consistency, conflict }),
    );
  }
}
