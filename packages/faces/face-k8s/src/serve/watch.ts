import type { Clock, ObjectChange, Random, Revision } from "@revoada/fabric";
import { sleep, stringifyJson } from "@revoada/utils";
import { changedRef } from "@revoada/workload/controller";
import type { Json, KubeObject } from "../api/object.ts";
import type { ListOptions } from "../api/options.ts";
import {
  endOfRevision,
  parseVersion,
  positionOf,
  roundedPosition,
  type ResourceVersion,
} from "../api/resource-version.ts";
import { StatusError, statusBody, statusOf } from "../api/status.ts";
import type { Exchange } from "../http/exchange.ts";
import { apiVersionOf, type Kind } from "../kinds/kind.ts";
import { type FeedBatch, FeedBehindError } from "../store/feed.ts";
import { isCompacted, type Store } from "../store/store.ts";
import { type Output, watchOutput } from "../stream/output.ts";
import type { Presentation } from "./presentation.ts";
import type { Selection } from "./selection.ts";

type EventType = "ADDED" | "MODIFIED" | "DELETED";

interface WatchEvent {
  readonly type: EventType;
  readonly object: KubeObject;
  json?: Buffer;
}

/** The events that one change can be for different selectors. */
interface ChangeEvents {
  readonly kind: Kind;
  readonly added: WatchEvent | undefined;
  readonly modified: WatchEvent | undefined;
  /** Set at its first use, because most watches never need the previous object. */
  deleted: WatchEvent | undefined;
}

const bookmarkMs = 60_000;
/** The default timeout is random, between this and twice this. */
const minWatchMs = 30 * 60_000;

const maxWatchMs = 7 * 86_400_000;
const flushLength = 65_536;

/** How long a watch from a version that the cluster has not reached stays open. kube-apiserver lets a list wait as long. */
const futureVersionMs = 3_000;

const initialEnd = "k8s.io/initial-events-end";

/** Serves watches as newline-delimited JSON. */
export class Watcher {
  readonly #store: Store;
  readonly #clock: Clock;
  readonly #random: Random;
  /** Shared by all watchers, so that each event is encoded once. */
  readonly #events = new WeakMap<ObjectChange, ChangeEvents>();

  constructor(store: Store, clock: Clock, random: Random) {
    this.#store = store;
    this.#clock = clock;
    this.#random = random;
  }

  async watch(
    exchange: Exchange,
    kind: Kind,
    selection: Selection,
    options: ListOptions,
    presentation: Presentation,
  ): Promise<void> {
    const version = versionOf(options.resourceVersion);
    const output = await watchOutput(exchange);
    const timeout = new AbortController();
    const timeoutMs =
      options.timeoutSeconds === undefined || options.timeoutSeconds <= 0
        ? minWatchMs * (1 + this.#random.float())
        : Math.min(options.timeoutSeconds * 1000, maxWatchMs);
    const cancel = this.#clock.schedule(timeoutMs, () => timeout.abort());
    const signal = AbortSignal.any([exchange.signal, timeout.signal]);
    const stream = new EventStream(output, presentation);
    try {
      const start = options.sendInitialEvents
        ? { revision: await this.#sendCurrent(stream, kind, selection, options, signal), position: endOfRevision }
        : await this.#startOf(version, signal);
      const follow = (after: ResourceVersion): Promise<void> =>
        this.#follow(stream, kind, selection, { after, bookmarks: options.allowBookmarks, signal });
      await follow(start).catch(async (error: unknown) => {
        const later = isCompacted(error) ? await this.#unchangedUntil(kind, selection, start, signal) : undefined;
        if (later === undefined) throw error;
        await follow(later);
      });
    } catch (error) {
      const expired = new StatusError(410, "Expired", "The resourceVersion for the provided watch is too old.");
      if (!signal.aborted) await stream.send("ERROR", statusBody(isCompacted(error) ? expired : statusOf(error)));
    } finally {
      cancel();
    }
    output.end();
  }

  async #startOf(version: ResourceVersion, signal: AbortSignal): Promise<ResourceVersion> {
    if (version.revision !== 0 && version.revision <= this.#store.revision()) return version;
    const latest = await this.#store.latestRevision(signal);
    if (version.revision === 0) return { revision: latest, position: endOfRevision };
    if (version.revision <= latest) return version;
    // It is from a history that was lost, so the client has objects that do not exist.
    await sleep(futureVersionMs, { clock: this.#clock, signal });
    throw new FeedBehindError(version.revision);
  }

  /** The newest version, if the selection is one object that has not changed since `version`. Such a watch needs no history. */
  async #unchangedUntil(
    kind: Kind,
    { namespace, name }: Selection,
    version: ResourceVersion,
    signal: AbortSignal,
  ): Promise<ResourceVersion | undefined> {
    if (name === "" || (kind.isNamespaced && namespace === "")) return undefined;
    const revision = await this.#store.latestRevision(signal);
    const found = await this.#store.stored(kind, namespace, name, { signal });
    // After a recovery the client may have seen a change that was lost, so its version must be the object's own.
    return found?.revision === version.revision ? { revision, position: endOfRevision } : undefined;
  }

  /** The changes after a version, which may be in the middle of its revision. */
  async *#changesAfter(
    kind: Kind,
    selection: Selection,
    { revision, position }: ResourceVersion,
    signal: AbortSignal,
  ): AsyncGenerator<FeedBatch, void, undefined> {
    let isFirst = true;
    try {
      for await (const batch of this.#store.follow(kind, (revision - 1) as Revision, signal, selection)) {
        const changes = isFirst ? this.#unseen(kind, selection, batch.changes, revision, position) : batch.changes;
        isFirst = false;
        yield { revision: batch.revision, changes };
      }
    } catch (error) {
      // The revision of a restore has no events. If lists have no position either, 410 would only lead the client back here.
      if (!isFirst || !isCompacted(error) || this.#store.versions.hasPositions) throw error;
      yield* this.#store.follow(kind, revision, signal, selection);
    }
  }

  /** Drops the changes that a client has seen. If several events have its version, it may have seen only one, and gets them again. */
  #unseen(
    kind: Kind,
    selection: Selection,
    changes: readonly ObjectChange[],
    revision: Revision,
    position: number | undefined,
  ): readonly ObjectChange[] {
    const distance = (change: ObjectChange): number =>
      revisionOf(change) - revision ||
      (position === undefined ? 0 : roundedPosition(revision, positionOf(changedRef(change))) - position);
    const same = changes.filter((change) => distance(change) === 0);
    const isAmbiguous = same.length > 1 && same.filter((change) => this.#event(kind, selection, change)).length > 1;
    return changes.filter((change) => distance(change) >= (isAmbiguous ? 0 : 1));
  }

  /** Sends the current objects as ADDED events, and resolves with their revision. */
  async #sendCurrent(
    stream: EventStream,
    kind: Kind,
    selection: Selection,
    options: ListOptions,
    signal: AbortSignal,
  ): Promise<Revision> {
    let revision = 0 as Revision;
    for await (const page of this.#store.pages(kind, selection, { signal })) {
      ({ revision } = page);
      for (const item of page.items) {
        const object = this.#store.listable.present(kind, item);
        if (object !== undefined && selection.matches(object)) await stream.object("ADDED", object);
      }
    }
    if (options.allowBookmarks)
      await stream.bookmark(kind, this.#store.versions.ofList(revision), { [initialEnd]: "true" });
    return revision;
  }

  async #follow(
    stream: EventStream,
    kind: Kind,
    selection: Selection,
    options: { readonly after: ResourceVersion; readonly bookmarks: boolean; readonly signal: AbortSignal },
  ): Promise<void> {
    let markedMs = this.#clock.monotonicMs();
    const { after, signal } = options;
    const batches =
      after.position === endOfRevision
        ? this.#store.follow(kind, after.revision, signal, selection)
        : this.#changesAfter(kind, selection, after, signal);
    for await (const { revision, changes } of batches) {
      const lines: Buffer[] = [];
      let length = 0;
      for (const change of changes) {
        const event = this.#event(kind, selection, change);
        if (event === undefined) continue;
        const line = stream.isPlain
          ? (event.json ??= Buffer.from(eventText(event.type, event.object)))
          : Buffer.from(stream.text(event.type, event.object));
        lines.push(line);
        length += line.length;
        if (length < flushLength) continue;
        await stream.write(Buffer.concat(lines.splice(0)));
        length = 0;
      }
      if (length > 0) await stream.write(Buffer.concat(lines));
      if (!options.bookmarks || this.#clock.monotonicMs() - markedMs < bookmarkMs) continue;
      markedMs = this.#clock.monotonicMs();
      await stream.bookmark(kind, this.#store.versions.ofList(revision));
    }
  }

  /**
   * The event for one selection. An object that stops matching is DELETED, with its old content and the new version.
   */
  #event(kind: Kind, selection: Selection, change: ObjectChange): WatchEvent | undefined {
    if (selection.namespace !== "" && changedRef(change).namespace !== selection.namespace) return undefined;
    const events = this.#eventsOf(kind, change);
    const { added, modified } = events;
    const { previous } = change;
    if (selection.isPlain && added !== undefined && selection.matches(added.object))
      return previous === undefined ? added : modified;
    const before =
      events.deleted?.object ??
      (previous && this.#store.listable.present(kind, previous, { revision: revisionOf(change) }));
    const deleted = (events.deleted ??= before && { type: "DELETED", object: before });
    const wasSelected = deleted !== undefined && selection.matches(deleted.object);
    if (added !== undefined && selection.matches(added.object)) return wasSelected ? modified : added;
    return wasSelected ? deleted : undefined;
  }

  #eventsOf(kind: Kind, change: ObjectChange): ChangeEvents {
    const cached = this.#events.get(change);
    if (cached?.kind === kind) return cached;
    const next = change.type === "put" ? change.object : undefined;
    const revision = revisionOf(change);
    // The catalog omits previous values in very large transactions. Without one, the event would be wrong or lost.
    if (change.previous === undefined && next?.createRevision !== revision) throw new FeedBehindError(revision);
    const object = next && this.#store.listable.present(kind, next);
    const events: ChangeEvents = {
      kind,
      added: object && { type: "ADDED", object },
      modified: object && { type: "MODIFIED", object },
      deleted: undefined,
    };
    this.#events.set(change, events);
    return events;
  }
}

function revisionOf(change: ObjectChange): Revision {
  return change.type === "put" ? change.object.revision : change.revision;
}

function versionOf(text: string): ResourceVersion {
  if (text === "") return { revision: 0 as Revision };
  try {
    return parseVersion(text);
  } catch (error) {
    // kube-apiserver returns 500 here, and 400 for a list.
    throw new StatusError(500, "", (error as Error).message);
  }
}

function eventText(type: string, object: Json): string {
  return `{"type":"${type}","object":${stringifyJson(object)}}\n`;
}

class EventStream {
  readonly #output: Output;
  readonly #presentation: Presentation;
  #isFirst = true;

  constructor(output: Output, presentation: Presentation) {
    this.#output = output;
    this.#presentation = presentation;
  }

  /** True without a transformation, so that encoded events can be shared. */
  get isPlain(): boolean {
    return this.#presentation.format.as === undefined;
  }

  text(type: string, object: KubeObject): string {
    const shown = this.#presentation.single(object, this.#isFirst);
    this.#isFirst = false;
    return eventText(type, shown);
  }

  async object(type: EventType, object: KubeObject): Promise<void> {
    await this.write(this.text(type, object));
  }

  async send(type: string, object: Json): Promise<void> {
    await this.write(eventText(type, object));
  }

  async bookmark(kind: Kind, resourceVersion: string, annotations?: Record<string, string>): Promise<void> {
    const object: KubeObject = {
      kind: kind.kind,
      apiVersion: apiVersionOf(kind),
      metadata: {
        resourceVersion,
        creationTimestamp: null,
        ...(annotations === undefined ? {} : { annotations }),
      },
    };
    await this.object("BOOKMARK" as EventType, object);
  }

  async write(text: string | Buffer): Promise<void> {
    await this.#output.write(text);
  }
}
