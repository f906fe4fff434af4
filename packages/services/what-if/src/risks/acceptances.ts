import type { PrivateCatalog, ReadOptions } from "@revoada/fabric";
import { privateCatalog } from "@revoada/fabric/objects";
import type { Acceptances, Finding } from "./report.ts";

const prefix = "accepted/";
const all = { start: Buffer.from(prefix), end: Buffer.from("accepted0") };

interface Stored {
  readonly version: 1;
  readonly reasons: readonly string[];
}

/** The accepted risks, one private key of the catalog for each. */
export class AcceptanceStore {
  readonly #keys: PrivateCatalog;

  constructor(catalog: PrivateCatalog) {
    this.#keys = privateCatalog(catalog, "risks");
  }

  async read(options: ReadOptions): Promise<Acceptances> {
    const { entries } = await this.#keys.range(all, options);
    return new Map(
      entries.map(({ key, value }) => [
        Buffer.from(key).toString().slice(prefix.length),
        (JSON.parse(Buffer.from(value).toString()) as Stored).reasons,
      ]),
    );
  }

  async add({ id, reasons }: Pick<Finding, "id" | "reasons">, signal: AbortSignal): Promise<void> {
    const value = Buffer.from(JSON.stringify({ version: 1, reasons } satisfies Stored));
    await this.#keys.txn(
      { compare: [], then: [{ type: "put", key: Buffer.from(prefix + id), value }], else: [] },
      { signal },
    );
  }

  /** False if the risk was not accepted. */
  async remove(id: string, signal: AbortSignal): Promise<boolean> {
    const key = Buffer.from(prefix + id);
    const compare = [{ key, target: "version", is: ">", value: 0 } as const];
    return (await this.#keys.txn({ compare, then: [{ type: "delete", key }], else: [] }, { signal })).succeeded;
  }
}
