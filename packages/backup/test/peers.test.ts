import { type BackupHost, openBackups } from "@revoada/backup";
import type { Duplex } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { expect, test } from "vitest";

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
