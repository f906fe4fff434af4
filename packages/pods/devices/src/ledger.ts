import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { KeyedMutex, messageOf } from "@revoada/utils";
import { writeDurably } from "@revoada/utils/node";
import type { Allocation } from "./core/choice.ts";
import { DeviceError } from "./core/errors.ts";

const version = 1;

interface Content {
  readonly version: number;
  /** The number of devices of each resource that has ever registered. Pods must wait for its plugin instead of starting without a device. */
  readonly totals: Readonly<Record<string, number>>;
  readonly allocations: readonly Allocation[];
}

function parse(text: string): Content {
  const content = JSON.parse(text) as Content;
  if (content.version !== version) throw new Error(`it has the version ${content.version}, not ${version}`);
  const areValid = Array.isArray(content.allocations) && content.allocations.every(({ ids }) => Array.isArray(ids));
  if (!areValid || !(content.totals instanceof Object)) throw new Error("it is damaged");
  return content;
}

/** Who holds which device. Containers outlive the daemon, so a change is on disk before it counts. */
export class Ledger {
  readonly #path: string;
  readonly #mutex = new KeyedMutex();
  #content: Content;

  private constructor(path: string, content: Content) {
    this.#path = path;
    this.#content = content;
  }

  /** Rejects with `DEVICE_INVALID` instead of forgetting devices that may be in use. */
  static async open(directory: string): Promise<Ledger> {
    const path = join(directory, "allocations.json");
    try {
      return new Ledger(path, parse(await readFile(path, "utf8")));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "ENOENT")
        return new Ledger(path, { version, totals: {}, allocations: [] });
      const remedy = "delete the node's pods that use devices, then the file";
      throw new DeviceError("DEVICE_INVALID", `cannot read ${path}: ${messageOf(error)}; ${remedy}`);
    }
  }

  get content(): Content {
    return this.#content;
  }

  update(change: (content: Content) => Partial<Content>): Promise<void> {
    return this.#mutex.run("", async () => {
      const next = { ...this.#content, ...change(this.#content) };
      const text = JSON.stringify(next);
      if (text === JSON.stringify(this.#content)) return;
      await writeDurably(this.#path, [Buffer.from(text)], { mode: 0o600 });
      this.#content = next;
    });
  }

  idle(): Promise<void> {
    return this.#mutex.idle();
  }
}
