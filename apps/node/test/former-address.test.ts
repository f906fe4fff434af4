import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type NodeId, silentLogger } from "@revoada/fabric";
import { expect, onTestFinished, test } from "vitest";
import { formerAddress } from "../src/address/former-address.ts";

test("a node remembers its former address across restarts, until it knows a leader", async () => {
  const directory = mkdtempSync(join(tmpdir(), "revoada-former-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const leaders: NodeId[] = [];
  let notify = (): void => undefined;
  const onChange = (listener: () => void) => {
    notify = listener;
    return () => undefined;
  };
  const start = async (previous: string, present: string) => {
    const instance = await formerAddress(previous, present).create();
    const { signal } = new AbortController();
    await instance.start({ directory, signal, logger: silentLogger, nodes: { leader: () => leaders[0], onChange } });
    return instance.offers?.[0]?.api as () => string | undefined;
  };

  expect((await start("192.0.2.11", "192.0.2.11"))()).toBeUndefined();
  expect(readdirSync(directory)).toEqual([]);
  expect((await start("192.0.2.11", "10.0.0.5"))()).toBe("192.0.2.11");
  const restarted = await start("10.0.0.5", "10.0.0.5");
  expect(restarted()).toBe("192.0.2.11");
  leaders.push("b" as NodeId);
  notify();
  expect(restarted()).toBeUndefined();
  expect(readdirSync(directory)).toEqual([]);
});
