import { once } from "node:events";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as pause } from "node:timers/promises";
import { expect, test } from "vitest";
import { spawnRevoada } from "./cli.ts";
import { soloNode, workspace } from "./daemons.ts";

/** Longer than a finished command waits for leaked handles. */
const stallMs = 2_500;

test("output that fills its pipe waits for a slow reader, unless the command is interrupted", async () => {
  const directory = join(workspace(), "node");
  const node = await soloNode(directory);
  const resource = { kind: "Lamp", name: "hall", text: "x".repeat(900_000) };
  await node.ask(({ face }) => face.apply({ format: "json", body: Buffer.from(JSON.stringify(resource)) }));

  const get = () => spawnRevoada("pipe", "get", "Lamp", "hall", "-o", "json", "--data-dir", directory);
  const read = get();
  const interrupted = get();
  const exits = Promise.all([once(read, "exit"), once(interrupted, "exit")]);
  await Promise.all([read, interrupted].map(({ stdout }) => once(stdout!, "readable")));
  await pause(stallMs);
  interrupted.kill("SIGINT");

  expect(JSON.parse(await text(read.stdout!))).toEqual(resource);
  expect((await exits).map(([code]) => code)).toEqual([0, 130]);
});
