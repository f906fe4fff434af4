import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { localCatalog, memoryStore } from "@revoada/catalog";
import { fileStore } from "@revoada/catalog/file";
import {
  catalogContract,
  keySpaceContract,
  realTime,
  virtualTime,
  type CatalogFixture,
} from "@revoada/fabric/contract/catalog";
import { keySpace } from "@revoada/fabric/key-space";
import { virtualClock, type VirtualClock } from "@revoada/fabric/memory";
import { systemClock } from "@revoada/fabric/node";
import type { MachineStore } from "@revoada/fabric";
import { afterAll, describe, test } from "vitest";

const root = mkdtempSync(join(tmpdir(), "revoada-contract-"));
afterAll(() => rmSync(root, { recursive: true, force: true }));
let directories = 0;

const stores: readonly { readonly name: string; open(): Promise<MachineStore> }[] = [
  { name: "memory", open: async () => memoryStore() },
  { name: "a file", open: () => fileStore({ directory: join(root, String(directories++)) }) },
];

/** Real files take real time, so poll after each turn, without sleeping. The clock is still virtual. */
async function turns<T>(promise: Promise<T>): Promise<T> {
  return promise;
}

async function untilTurn(clock: VirtualClock, condition: () => boolean): Promise<void> {
  for (let turn = 0; !condition(); turn++) {
    if (turn > 100_000) throw new Error("the condition did not come true");
    await clock.advanceAsync(25);
    await new Promise((resolve) => setImmediate(resolve));
  }
}

describe.each(stores)("the contract of a catalog, over $name", ({ name, open }) => {
  const create = async (): Promise<CatalogFixture> => {
    const clock = virtualClock();
    const store = await open();
    const catalog = localCatalog({ store, clock });
    return {
      time: name === "memory" ? virtualTime(clock) : { run: turns, until: (condition) => untilTurn(clock, condition) },
      catalog,
      async [Symbol.asyncDispose]() {
        catalog.close();
        await store.close();
      },
    };
  };
  for (const { name: sentence, run } of catalogContract(create)) test(sentence, run);
  const createSpace = async () => {
    const clock = name === "memory" ? virtualClock() : systemClock();
    const store = await open();
    const catalog = localCatalog({ store, clock });
    return {
      time: name === "memory" ? virtualTime(clock as VirtualClock) : realTime(clock),
      space: keySpace(catalog, "a".repeat(63), clock),
      async [Symbol.asyncDispose]() {
        catalog.close();
        await store.close();
      },
    };
  };
  for (const { name: sentence, run } of keySpaceContract(createSpace)) test(`in a key space, ${sentence}`, run);
});
