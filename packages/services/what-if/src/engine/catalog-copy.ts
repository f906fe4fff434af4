import {
  type CatalogObject,
  InvariantError,
  type ObjectCatalog,
  type ObjectChange,
  type ObjectPage,
  type ObjectTransaction,
  type ObjectTransactionResult,
  type ObjectWatchBatch,
  type ObjectWrite,
  type ResourceRef,
  type ResourceSelector,
  type Revision,
} from "@revoada/fabric";
import { matchesSelector } from "@revoada/fabric/internal";
import type { ObjectCodec } from "@revoada/fabric/objects";
import { Notifier } from "@revoada/utils";
import { changedRef } from "@revoada/workload/controller";
import { refOf, refText, valueOf } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";

/** Objects by kind, then by `refText`. */
export type ObjectsByKind = ReadonlyMap<string, ReadonlyMap<string, CatalogObject>>;

/** Far more than any failover takes. */
const maxCommits = 20_000;

/** A catalog for one dry run. It shares the decoded objects with the other runs, and lists the newest revision in one page. */
export class CatalogCopy implements ObjectCatalog {
  /** The changes of each revision since the copy was made. */
  readonly history: (readonly ObjectChange[])[] = [];
  readonly #kinds: Map<string, Map<string, CatalogObject>>;
  readonly #baseRevision: number;
  readonly #codec: ObjectCodec;
  readonly #committed = new Notifier();

  constructor(objects: ObjectsByKind, revision: Revision, codec: ObjectCodec) {
    this.#kinds = new Map(Array.from(objects, ([kind, ofKind]) => [kind, new Map(ofKind)]));
    this.#baseRevision = revision;
    this.#codec = codec;
  }

  revision(): Revision {
    return (this.#baseRevision + this.history.length) as Revision;
  }

  ofKind(kind: string): readonly CatalogObject[] {
    return [...(this.#kinds.get(kind)?.values() ?? [])];
  }

  async get(ref: ResourceRef): Promise<CatalogObject | undefined> {
    return this.#find(ref);
  }

  async list(selector: ResourceSelector): Promise<ObjectPage> {
    const kinds = selector.kind === undefined ? [...this.#kinds.keys()] : [selector.kind];
    const items = kinds.flatMap((kind) => this.ofKind(kind)).filter(({ ref }) => matchesSelector(selector, ref));
    return { items, revision: this.revision(), changedRevision: this.revision() };
  }

  async write({ expect = [], writes }: ObjectTransaction): Promise<ObjectTransactionResult> {
    if (expect.some(({ ref, revision }) => (this.#find(ref)?.revision ?? 0) !== revision))
      return { succeeded: false, revision: this.revision() };
    // Controllers compare what they read back with what they would write, so it must look as if it had been stored.
    const stored = writes.map((one) =>
      one.type === "put" ? { ...one, value: this.#codec.decode(this.#codec.encode(one.value, one.ref), one.ref) } : one,
    );
    return { succeeded: true, revision: this.commit(stored) };
  }

  async *watch(...[selector, options]: Parameters<ObjectCatalog["watch"]>): AsyncIterable<ObjectWatchBatch> {
    for (let next = options.fromRevision ?? this.revision() + 1; !options.signal.aborted; next += 1) {
      const revision = next as Revision;
      await this.#committed.until(() => this.revision() >= revision, options.signal);
      const all = this.history[revision - this.#baseRevision - 1] ?? [];
      const changes = all.filter((change) => matchesSelector(selector, changedRef(change)));
      yield changes.length === 0 ? { type: "progress", revision } : { type: "changes", revision, changes };
    }
  }

  put(object: KubernetesObject): void {
    this.commit([{ type: "put", ref: refOf(object), value: valueOf(object) }]);
  }

  delete(object: KubernetesObject): void {
    this.commit([{ type: "delete", ref: refOf(object) }]);
  }

  commit(writes: readonly ObjectWrite[]): Revision {
    if (writes.length === 0) return this.revision();
    if (this.history.length >= maxCommits) throw new InvariantError("the controllers of a dry run do not come to rest");
    const revision = (this.revision() + 1) as Revision;
    this.history.push(writes.map((write) => this.#apply(write, revision)));
    this.#committed.notify();
    return revision;
  }

  #find(ref: ResourceRef): CatalogObject | undefined {
    return this.#kinds.get(ref.kind)?.get(refText(ref));
  }

  #apply(write: ObjectWrite, revision: Revision): ObjectChange {
    const { ref } = write;
    const previous = this.#find(ref);
    const ofKind = this.#kinds.get(ref.kind) ?? new Map<string, CatalogObject>();
    if (write.type === "delete") {
      ofKind.delete(refText(ref));
      return { type: "delete", ref, revision, ...(previous && { previous }) };
    }
    const object = { ref, revision, createRevision: previous?.createRevision ?? revision, value: write.value };
    this.#kinds.set(ref.kind, ofKind.set(refText(ref), object));
    return { type: "put", object, ...(previous && { previous }) };
  }
}
