import { spanOf } from "@revoada/attest-blake3/internal";
import type { ArchiveSink } from "@revoada/fabric";
import type { ActorOptions, SimulatedNode } from "./node.ts";
import { require } from "../violation.ts";

/** Archive attempts during the fault phase. */
const attempts = 6;

/** Archives sealed blocks from random nodes into a shared, reliable sink. */
export class Archives {
  readonly #options: ActorOptions;
  readonly #files = new Map<string, Uint8Array>();
  #underWay = 0;

  constructor(options: ActorOptions) {
    this.#options = options;
  }

  /** True if nothing is under way. */
  isQuiet(): boolean {
    return this.#underWay === 0;
  }

  schedule(chaosMs: number): void {
    const { clock, random, nodes } = this.#options;
    for (let attempt = 0; attempt < attempts; attempt += 1)
      clock.schedule(chaosMs * (0.2 + 0.8 * random.float()), () => void this.#archive(random.pick(nodes)));
  }

  /** The segments that hold all blocks up to a height, in order. */
  upTo(height: number): readonly Uint8Array[] {
    const found = this.#way(0, height);
    require(found !== undefined, "archives-hold-what-is-dropped", () =>
      `blocks up to ${height} are dropped, the archives are ${[...this.#files.keys()].join(", ")}`);
    return found ?? [];
  }

  /** A crash between archiving and dropping leaves a segment that later ones may overlap. */
  #way(from: number, to: number): readonly Uint8Array[] | undefined {
    if (from === to) return [];
    for (const file of this.#files.values()) {
      const span = spanOf(file);
      if (span.from !== from || span.to > to) continue;
      const rest = this.#way(span.to, to);
      if (rest !== undefined) return [file, ...rest];
    }
    return undefined;
  }

  async #archive(node: SimulatedNode): Promise<void> {
    const { random, totals, note } = this.#options;
    const keepBlocks = 16 + random.below(10);
    if (!node.isUp()) return;
    const sink: ArchiveSink = {
      place: "the archive of the run",
      put: async (name, bytes) => void this.#files.set(name, bytes),
      get: async (name) => this.#files.get(name) ?? new Uint8Array(0),
    };
    this.#underWay += 1;
    await node.whileUp(async () => {
      const { signal } = new AbortController();
      const segment = await node.cluster().archive({ sink, keepBlocks, partial: true }, { signal });
      if (segment === undefined) return;
      totals.archives += 1;
      note(node.id, `put blocks ${segment.first} to ${segment.last} away`);
    });
    this.#underWay -= 1;
  }
}
