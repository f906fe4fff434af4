import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test, vi } from "vitest";
import type { KeptPoint } from "../src/core/points.ts";
import { defaultTiers } from "../src/core/retention.ts";
import { rolledBack } from "../src/core/rollback.ts";
import type { PrimaryRole } from "../src/node/primary-role.ts";
import { holderPair, shell } from "./holder-pair.ts";
import { canRun } from "./real-pools.ts";

const settings = { copies: 1, intervalMs: 200, maxLossMs: 0, history: defaultTiers };

/** A standby tells the controller only of some changes. */
const until = (condition: () => unknown) => expect.poll(condition, { timeout: 15_000, interval: 50 }).toBe(true);

/** A pod runs on node a, and both nodes have a point of its files. The test takes the steps of the command and the controller. */
async function withPoint() {
  const pair = await holderPair("head -c 8M /dev/urandom >large; echo good >version");
  const { a, b, publish, record } = pair;
  const primary = () => a.holder.primary as PrimaryRole;
  const startPod = async () => {
    a.holder.users.add("pod");
    publish({ settings, term: record().term + 1, origin: undefined, final: undefined });
    return (await primary().admit(async () => undefined)) as string;
  };
  const take = async (reason: KeptPoint["reason"]) => {
    const point = await primary().takePoint({ reason });
    await until(() => record().lastPoint === point.number && b.report().history?.kept.includes(point.snapshot));
    return point;
  };
  const rollBack = async (target: KeptPoint, whileStopping?: () => Promise<void>) => {
    publish({ pendingRollback: { hold: "hold", to: target.number } });
    await whileStopping?.();
    a.holder.users.clear();
    a.holder.wake();
    await until(() => a.report().closed?.term === record().term);
    publish({ final: a.report().closed?.snapshot });
    const undo = await take("rollback");
    publish(rolledBack(record(), { id: "order", target, undo, atMs: 0 }, new Map([["b", b.report()]])));
    await until(() => a.report().live === record().since && b.report().copy?.since === record().since);
    return undo;
  };
  const live = await startPod();
  return { ...pair, live, startPod, rollBack, point: await take("update") };
}

const versionIn = (directory: string) => readFileSync(join(directory, "version"), "utf8");

describe.skipIf(!canRun)("a rollback of real pools", { timeout: 120_000 }, () => {
  test("brings back deleted files without sending them, passes verification, and can be undone", async () => {
    const { a, b, live, point, startPod, rollBack, record } = await withPoint();
    const digest = shell(live, "sha256sum large");
    shell(live, "rm large; echo ruined >version");
    const undo = await rollBack(point);
    const counted = vi.spyOn(b.context.metrics, "count");
    const back = await startPod();
    expect([versionIn(back), shell(back, "sha256sum large"), existsSync(live)]).toEqual(["good\n", digest, false]);

    shell(back, "echo later >version");
    const copy = () => join(b.root, "copies", b.report().copy?.snapshot ?? "");
    await until(() => versionIn(copy()) === "later\n");
    const received = counted.mock.calls.filter(([name]) => name === "revoada_standby_received_bytes_total");
    counted.mockRestore();
    expect(received.reduce((sum, [, bytes = 0]) => sum + bytes, 0)).toBeLessThan(2 ** 16);
    expect(await b.verify()).toMatchObject({ isCompared: true, damage: undefined });

    await rollBack(undo);
    const undone = await startPod();
    expect([readdirSync(undone), versionIn(undone)]).toEqual([["version"], "ruined\n"]);
    expect([a.report().setAside, b.report().setAside, record().history?.length]).toEqual([[], [], 3]);
  });

  test("frees a volume whose program fills the pool to the last block while it stops", async () => {
    const { a, live, point, startPod, rollBack } = await withPoint();
    await rollBack(point, async () => {
      shell(live, "echo ruined >version; head -c 4G /dev/zero >junk || sync -f .");
      await expect(a.holder.primary?.step()).rejects.toThrow("full");
    });
    const back = await startPod();
    expect(versionIn(back)).toBe("good\n");
  });
});
