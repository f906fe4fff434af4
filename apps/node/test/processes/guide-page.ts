import { readFileSync } from "node:fs";
import { join } from "node:path";

interface Block {
  /** The comment in its first line: where to type it, or the name of the file. */
  readonly place: string | undefined;
  readonly text: string;
}

/** A page under `docs`, which hands out its code blocks in their order. */
export class GuidePage {
  readonly #name: string;
  readonly #text: string;
  readonly #blocks: readonly Block[];
  #taken = 0;

  constructor(name: string) {
    this.#name = name;
    this.#text = readFileSync(join(import.meta.dirname, "../../../../docs", name), "utf8");
    const fences = this.#text.matchAll(/^ *(```+|~~~+).*\n(?: *# (.*)\n)?([^]*?)^ *\1$/gm);
    this.#blocks = Array.from(fences, ([, , place, text = ""]) => ({ place, text }));
  }

  /** The blocks that {@link next} has not handed out. */
  get rest(): readonly string[] {
    return this.#blocks.slice(this.#taken).map(({ text }) => text);
  }

  /** Throws unless the next block is for that place, so a test cannot skip one. */
  next(place: string): string {
    const block = this.#blocks[this.#taken];
    if (block?.place !== place)
      throw new Error(`the next block of ${this.#name} is not "# ${place}", but ${JSON.stringify(block)}`);
    this.#taken += 1;
    return block.text;
  }

  /** The first block for that place, for tests that leave the page's path. */
  find(place: string): string {
    const block = this.#blocks.find((one) => one.place === place);
    if (block === undefined) throw new Error(`${this.#name} has no block "# ${place}"`);
    return block.text;
  }

  /** The first code within a sentence that begins like this. */
  inline(start: string): string {
    const code = Array.from(this.#text.matchAll(/`([^`\n]+)`/g), ([, text = ""]) => text);
    const found = code.find((text) => text.startsWith(start));
    if (found === undefined) throw new Error(`${this.#name} has no \`${start}…\``);
    return found;
  }
}

/** The reader answers the questions of a block at a terminal, which the tests lack. */
export function agreeing(block: string): string {
  const asking = /\brevoada (backup restore|compose down|node remove|recover|reset|volume (discard|failover))\b/g;
  return block.replaceAll(asking, "$& --yes");
}
