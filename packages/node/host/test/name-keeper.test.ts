import type { ClusterMember } from "@revoada/formation";
import { silentLogger, type Catalog, type NodeId } from "@revoada/fabric";
import { memoryCatalog, virtualClock } from "@revoada/fabric/memory";
import { NameLostError } from "@revoada/formation/internal";
import { expect, onTestFinished, test } from "vitest";
import { NameKeeper } from "../src/node-name.ts";
import type { DataDirectory } from "../src/data-directory/data-directory.ts";

/** A keeper whose leader answers as `leader.answer` says. */
function keeper(answer: "confirms" | "silent" | "displaced" | "removed") {
  const clock = virtualClock();
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const leader = { answer };
  const refusals: string[] = [];
  const messages: string[] = [];
  const claim = async (): Promise<number> => {
    if (leader.answer === "confirms") return clock.monotonicMs();
    throw leader.answer === "silent"
      ? new Error("no leader")
      : new NameLostError("db", leader.answer === "removed" ? "removal" : "takeover");
  };
  const names = { claim, of: () => "db", isRemoved: () => false, refresh: async () => undefined };
  const cluster = { names: () => names, gossip: () => ({ set: () => undefined }) } as unknown as ClusterMember;
  const catalog = new NameKeeper({
    ...{ cluster, clock, logger: silentLogger, signal: stop.signal },
    ...{
      id: "a" as NodeId,
      name: { value: "db", isStored: true },
      data: { paths: { directory: "/srv/node" } } as DataDirectory,
    },
    onRefused: ({ code, message }) => {
      refusals.push(code);
      messages.push(message);
    },
  }).guard(memoryCatalog() as unknown as Catalog);
  const readAfter = (waitMs: number): Promise<unknown> =>
    clock.run(
      new Promise<void>((resolve) => void clock.schedule(waitMs, resolve)).then(() => catalog.get(Uint8Array.of(1))),
    );
  return { leader, refusals, messages, readAfter };
}

test("a removed node is told to join under its own name, also before its replica has caught up", async () => {
  const { messages, readAfter } = keeper("removed");
  await expect(readAfter(0)).rejects.toMatchObject({ code: "RAFT_NO_QUORUM" });
  expect(messages).toEqual([expect.stringMatching(/reset --data-dir \/srv\/node, .*join with --name db/)]);
});

test("an agent reads nothing until the name is confirmed", async () => {
  const { leader, readAfter } = keeper("silent");
  await expect(readAfter(0)).rejects.toMatchObject({ code: "RAFT_NO_QUORUM", retryable: true });
  leader.answer = "confirms";
  await expect(readAfter(0)).resolves.toBeUndefined();
});

test("a confirmation outlasts a short outage, and ends before the name can be taken over", async () => {
  const { leader, refusals, readAfter } = keeper("confirms");
  await readAfter(60_000);
  leader.answer = "silent";
  await expect(readAfter(15_000)).resolves.toBeUndefined();
  await expect(readAfter(11_000)).rejects.toMatchObject({ code: "RAFT_NO_QUORUM" });
  leader.answer = "displaced";
  await expect(readAfter(0)).rejects.toMatchObject({ code: "RAFT_NO_QUORUM" });
  expect(refusals).toEqual(["CLUSTER_NAME_LOST"]);
});
