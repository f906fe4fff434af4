import { closeSync, mkdirSync, openSync, writeFileSync } from "node:fs";
import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { dayMs, messageOf } from "@revoada/utils";
import { describe, expect, test, vi } from "vitest";
import type { Pool } from "../src/node/pool.ts";
import { holderPair } from "./holder-pair.ts";
import { canRun, copy, machine, shell, signal } from "./real-pools.ts";
import { snapshot } from "./situations.ts";

/** Makes a file whose path has this many bytes, below a directory of three letters. No single call could name it. */
function makeFile(pool: Pool, top: string, bytes: number, ending = "end"): void {
  const depth = Math.floor((bytes - 4 - ending.length) / 201);
  const name = ending.padStart(bytes - 4 - 201 * depth, "f");
  using opened = new DisposableStack();
  let directory = pool.pathOf(1);
  for (const part of [top, ...Array.from({ length: depth }, () => "d".repeat(200))]) {
    mkdirSync(`${directory}/${part}`);
    directory = `/proc/self/fd/${opened.adopt(openSync(`${directory}/${part}`, "r"), closeSync)}`;
  }
  writeFileSync(`${directory}/${name}`, "data");
}

/** A primary and a standby that has its first snapshot. */
async function pair() {
  const { pool: a, make } = await machine("files");
  const b = await make("standby");
  await a.createLive(1, {}, signal);
  const state = { taken: 0, copied: [] as string[] };
  /** Resolves with why it has failed, if it has. */
  const copyAgain = async (): Promise<string | undefined> => {
    const name = snapshot((state.taken += 1));
    await a.snapshot(1, name);
    await b.prune(state.copied);
    const failure = await copy(a, b, name, state.copied.at(-1)).then(() => undefined, messageOf);
    if (failure === undefined) state.copied.push(name);
    return failure;
  };
  expect(await copyAgain()).toBeUndefined();
  return { a, copyAgain, latest: () => snapshot(state.taken) };
}

describe.skipIf(!canRun)("a file that cannot be sent", { timeout: 60_000 }, () => {
  // Only the receiver would fail at the first.
  test.for([4_081, 9_000])(
    "is named, costs no further stream, and is forgotten once gone (%i bytes)",
    async (bytes) => {
      const { a, copyAgain, latest } = await pair();
      makeFile(a, "top", bytes);
      const failure = await copyAgain();
      expect(failure).toMatch(
        /^a file cannot be copied: "top\/d{76}….{60}" in the volume is too long a path\. Delete it/,
      );
      await expect(a.send(latest(), undefined, signal)[Symbol.asyncIterator]().next()).rejects.toThrow(failure);
      shell(a.pathOf(1), "rm -r top");
      expect(await copyAgain()).toBeUndefined();
    },
  );

  test("is shown without what could act on a terminal, and one that just fits is copied", async () => {
    const { a, copyAgain } = await pair();
    makeFile(a, "fit", 4_078);
    expect(await copyAgain()).toBeUndefined();
    makeFile(a, "top", 4_090, '\u001B[2J\n".txt');
    expect(await copyAgain()).toContain('f?[2J??.txt" in the volume');
  });

  test("that a rename has brought into the copy stops only full copies, and its deletion none", async () => {
    const { a, copyAgain, latest } = await pair();
    makeFile(a, "top", 4_000);
    expect(await copyAgain()).toBeUndefined();
    shell(a.pathOf(1), `mv top ${"t".repeat(250)}`);
    expect(await copyAgain()).toBeUndefined();
    await expect(Array.fromAsync(a.send(latest(), undefined, signal))).rejects.toThrow("too long a path");
    expect(await copyAgain()).toBeUndefined();
    shell(a.pathOf(1), "find . -type f -delete");
    expect([await copyAgain(), await copyAgain()]).toEqual(["the changes have a path that is too long", undefined]);
  });

  test("because the standby refuses it, is not sent again and again", async () => {
    const { a, b, publish } = await holderPair("touch file");
    const receive = vi.spyOn(b.holder.store?.pool as Pool, "receive").mockImplementation(async (_name, chunks) => {
      await Array.fromAsync(chunks);
      throw new VolumeError("VOLUME_REFUSED", "too large");
    });
    shell(a.root, "head -c 8M /dev/urandom >live-1/file");
    a.holder.users.add("pod");
    publish({ term: 2 });
    await a.holder.primary?.admit(async () => undefined);
    await expect.poll(() => b.report().failure, { timeout: 30_000 }).toBe("too large");
    expect(receive).toHaveBeenCalledTimes(2);
    receive.mockRestore();
    const { monotonicMs } = b.context.clock;
    vi.spyOn(b.context.clock, "monotonicMs").mockImplementation(() => monotonicMs() + dayMs);
    await expect.poll(() => b.report().failure, { timeout: 30_000 }).toBeUndefined();
  });

  test("is named by its path in the volume if it is a subvolume", async () => {
    const { a, copyAgain } = await pair();
    shell(a.pathOf(1), "mkdir cache; btrfs subvolume create cache/layer");
    await expect(copyAgain()).rejects.toThrow(
      'a file cannot be copied: "cache/layer" in the volume is a Btrfs subvolume',
    );
  });
});
