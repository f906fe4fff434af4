import type { SpaceRange } from "@revoada/fabric";
import { isInSpaceRange, type SpaceChange, type SpaceChanges, spaceEntryBytes } from "@revoada/fabric/internal";
import { compareBytes } from "@revoada/utils";
import type { SpaceEffects } from "./apply.ts";
import { answerBytes, changeBytes, type ChangesRequest, eventOf } from "../../migrations/first-key-space/history.ts";

interface Item {
  readonly revision: number;
  /** Its position among the changes of the command. */
  readonly order: number;
  readonly change: SpaceChange;
}

interface Command {
  readonly before: number;
  readonly after: number;
  readonly bytes: number;
  readonly byKey: readonly Item[];
}

const recentBytes = 8_388_608;
/** A command keeps the buffer that it arrived in. This also bounds their number. */
const commandBytes = 8_192;

function bytesOf({ entry, previous }: SpaceChange): number {
  return changeBytes + spaceEntryBytes(entry) + spaceEntryBytes(previous);
}

function itemsIn(byKey: readonly Item[], range: SpaceRange): Item[] {
  let low = 0;
  let high = byKey.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (compareBytes((byKey[middle] as Item).change.key, range.key) < 0) low = middle + 1;
    else high = middle;
  }
  while (high < byKey.length && isInSpaceRange((byKey[high] as Item).change.key, range)) high++;
  return byKey.slice(low, high);
}

/** The newest changes of one space, sorted by key, so that a watch does not read those of other ranges. */
export class RecentChanges {
  /** Their revisions have no gaps. */
  readonly #commands: Command[] = [];
  #bytes = 0;

  /** A command that is too large for an answer empties the cache. */
  add({ before, revisions }: SpaceEffects): void {
    const items: Item[] = [];
    let bytes = commandBytes;
    for (const [at, changes] of revisions.entries()) {
      for (const change of changes) {
        items.push({ revision: before + 1 + at, order: items.length, change });
        bytes += bytesOf(change);
      }
    }
    const isTooLarge = bytes > 4 * answerBytes;
    if (isTooLarge || this.#commands.at(-1)?.after !== before) this.#shrinkTo(0);
    if (isTooLarge) return;
    const byKey = items.toSorted((one, other) => compareBytes(one.change.key, other.change.key));
    this.#commands.push({ before, after: before + revisions.length, bytes, byKey });
    this.#bytes += bytes;
    this.#shrinkTo(recentBytes);
  }

  /** Undefined unless the cache has all from the request's position up to `revision`, the newest one. */
  read(
    { range, from, place, previous }: ChangesRequest,
    revision: number,
  ): (SpaceChanges & { readonly readBytes: number }) | undefined {
    const first = this.#commands.findLastIndex(({ before }) => before < from);
    if (first < 0 || place > 0 || this.#commands.at(-1)?.after !== revision) return undefined;
    const events: SpaceChanges["events"][number][] = [];
    let next = from;
    let readBytes = 0;
    for (const command of this.#commands.slice(first)) {
      for (const item of itemsIn(command.byKey, range).toSorted((one, other) => one.order - other.order)) {
        if (item.revision < from) continue;
        events.push([item.revision, eventOf(item.change, previous)]);
        readBytes += bytesOf(item.change);
      }
      next = command.after + 1;
      if (readBytes >= answerBytes) break;
    }
    return { events, next, place, revision, readBytes };
  }

  #shrinkTo(bytes: number): void {
    while (this.#bytes > bytes) this.#bytes -= (this.#commands.shift() as Command).bytes;
  }
}
