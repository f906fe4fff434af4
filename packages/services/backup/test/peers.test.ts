import { type BackupHost, openBackups } from "@revoada/backup";
import { type Duplex, FabricError, type NodeId } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { expect, test } from "vitest";
import { BackupNode } from "../src/backup-node.ts";
import { mayRunRestic } from "../src/nodes.ts";

test.for([
  ["master", "BACKUP_REFUSED"],
  ["worker", "RESTRICTED"],
  ["stranger", "RESTRICTED"],
] as const)("a node without workloads answers a %s's call about volumes with %s", async ([peer, code]) => {
  const nodes = new Map(Object.entries({ master: {}, worker: { limitedTo: "worker" } }));
  await using service = openBackups({
    clock: systemClock(),
    nodes: { formation: () => ({ nodes }) },
  } as unknown as BackupHost);
  const answer = Promise.withResolvers<Uint8Array>();
  const stream = {
    peer,
    send: async (message: Uint8Array) => answer.resolve(message),
    async *receive() {
      yield Buffer.from('\u0001{"verb":"room"}');
      await answer.promise;
    },
  };
  await service.serve(stream as unknown as Duplex);
  expect(Buffer.from(await answer.promise).toString()).toContain(code);
});

test("the loss of the master that runs a restore leaves its outcome open, and says what to do", async () => {
  await using node = new BackupNode({
    clock: systemClock(),
    nodes: { list: () => [{ name: "attic", isAlive: true }] },
    transport: { open: () => Promise.reject(new FabricError("TRANSPORT_CLOSED", "the connection ended")) },
  } as unknown as BackupHost);
  const ask = (verb: string) => node.ask("attic", { verb, order: {} }, { signal: node.signal });
  await expect(ask("restore")).rejects.toThrow("may have been committed or not: repeat the command");
  await expect(ask("list")).rejects.toThrow(/the connection ended$/);
});

test("restic runs on any voter but one that only votes", () => {
  const nodes = new Map(["attic", "board"].map((name) => [name, { replica: "voter" }]));
  const list = () => [{ id: "board", facts: new Map([["vote-only", "1"]]) }];
  const host = { nodes: { formation: () => ({ nodes }), list } } as unknown as BackupHost;
  expect([...nodes.keys()].filter((name) => mayRunRestic(host, name as NodeId))).toEqual(["attic"]);
});

test("a node of 0.6.0 is asked about volumes, but not about paths", async () => {
  await using node = new BackupNode({
    clock: systemClock(),
    nodes: { list: () => [{ name: "attic", isAlive: true, facts: new Map([["version", "0.6.0"]]) }] },
    transport: { open: () => Promise.reject(new Error("asked")) },
  } as unknown as BackupHost);
  const ask = (verb: string) => node.ask("attic", { verb, order: {} }, { signal: node.signal });
  await expect(ask("inspect-path")).rejects.toThrow("node attic has an earlier release; upgrade it");
  await expect(ask("export")).rejects.toThrow("asked");
});

test.for([
  ["sweep", "all"],
  ["export", undefined],
  ["mark", { path: 1, waits: true }],
  ["stop", {}],
] as const)("a malformed order to %s is refused before any work", async ([verb, order]) => {
  await using node = new BackupNode({ clock: systemClock(), nodeName: "attic" } as unknown as BackupHost);
  const answer = node.ask("attic", { verb, order }, { signal: node.signal });
  await expect(answer).rejects.toMatchObject({ code: "FABRIC_INVALID_VALUE" });
});
