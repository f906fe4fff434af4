/** Finds files in the archive of a volume. That has no index, so it is read from its start, as far as needed. */
import type { ByteSource } from "@revoada/utils";
import type { FileOrder } from "../backup-access.ts";
import { damaged } from "../archive-format.ts";
import { VolumeError } from "../errors.ts";
import { archiveEnd, entriesOf, type Entry, entryBytes, lineOf } from "./entries.ts";
import { type FileLine, lineMessages, namesIn, noDirectory, noSuchFile, splitPath } from "./order.ts";

const maxWaitingLinks = 200_000;
const messageBytes = 65_536;

type Open = () => ByteSource;

function startsWith(names: readonly string[], start: readonly string[]): boolean {
  return start.every((name, at) => names[at] === name);
}

/** The entry of a path, and those below it. tar writes them in one run. */
async function* entriesAt(open: Open, wanted: readonly string[]): AsyncGenerator<Entry, void> {
  let found = -1;
  for await (const entry of entriesOf(open())) {
    const { names } = entry;
    if (found > 0 && !startsWith(names, wanted.slice(0, found))) break;
    if (startsWith(wanted, names)) found = names.length;
    if (startsWith(names, wanted)) {
      yield entry;
      if (names.length === wanted.length && entry.type !== "directory") return;
    } else if (startsWith(wanted, names) && entry.type !== "directory") throw noDirectory(names, lineOf(entry).target);
  }
  if (found < wanted.length) throw found < 0 ? damaged() : noSuchFile(wanted, found);
}

/** The hard links whose first names were passed over. Only that name has the content, so it takes a second reading. */
class WaitingLinks {
  readonly #byTarget = new Map<string, Entry[]>();
  #count = 0;

  add(link: Entry): void {
    if (++this.#count > maxWaitingLinks)
      throw new VolumeError(
        "VOLUME_REFUSED",
        `the path has over ${maxWaitingLinks} hard links. Take its parts in turn`,
      );
    const target = splitPath(link.target).join("/");
    const links = this.#byTarget.get(target) ?? [];
    links.push({ ...link, body: (async function* () {})() });
    this.#byTarget.set(target, links);
  }

  async *withOriginals(open: Open): AsyncGenerator<{ readonly original: Entry; readonly links: readonly Entry[] }> {
    if (this.#byTarget.size === 0) return;
    for await (const original of entriesOf(open())) {
      const path = original.names.join("/");
      const links = this.#byTarget.get(path);
      if (links !== undefined) yield { original, links };
      this.#byTarget.delete(path);
      if (this.#byTarget.size === 0) return;
    }
    throw damaged();
  }
}

async function* linesAt(open: Open, wanted: readonly string[], isDeep: boolean): AsyncGenerator<FileLine> {
  const waiting = new WaitingLinks();
  for await (const entry of entriesAt(open, wanted)) {
    const depth = entry.names.length - wanted.length;
    if (depth === 0 ? entry.type === "directory" : depth > 1 && !isDeep) continue;
    if (entry.type === "link") waiting.add(entry);
    else yield lineOf(entry);
  }
  for await (const { original, links } of waiting.withOriginals(open))
    for (const { names } of links) yield lineOf({ ...original, names });
}

async function* archiveAt(open: Open, wanted: readonly string[]): AsyncGenerator<Uint8Array, void> {
  const waiting = new WaitingLinks();
  const inside = (names: readonly string[]): readonly string[] => names.slice(Math.max(0, wanted.length - 1));
  const linkTo = (link: Entry, names: readonly string[]): Entry => ({
    ...link,
    names: inside(link.names),
    target: [".", ...inside(names)].join("/"),
  });
  for await (const entry of entriesAt(open, wanted)) {
    const target = splitPath(entry.target);
    if (entry.type !== "link") yield* entryBytes({ ...entry, names: inside(entry.names) });
    else if (startsWith(target, wanted)) yield* entryBytes(linkTo(entry, target));
    else waiting.add(entry);
  }
  for await (const { original, links } of waiting.withOriginals(open)) {
    const [{ names }, ...others] = links as readonly [Entry, ...Entry[]];
    yield* entryBytes({ ...original, names: inside(names) });
    for (const link of others) yield* entryBytes(linkTo(link, names));
  }
  yield archiveEnd();
}

/** Small files would otherwise take two messages each. */
async function* joined(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
  const pending: Uint8Array[] = [];
  let pendingBytes = 0;
  for await (const chunk of chunks) {
    pending.push(chunk);
    pendingBytes += chunk.length;
    if (pendingBytes < messageBytes) continue;
    yield Buffer.concat(pending.splice(0));
    pendingBytes = 0;
  }
  yield Buffer.concat(pending);
}

/** Answers with lists of {@link FileLine}, or with an archive whose top entry has the path's last name. */
export function readArchiveFiles(open: Open, { path, action }: FileOrder): AsyncIterable<Uint8Array> {
  const wanted = namesIn(path);
  if (action === "fetch") return joined(archiveAt(open, wanted));
  return lineMessages(linesAt(open, wanted, action === "list-all"));
}
