import { FabricError } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { hookAnnotations } from "../src/core/volumes.ts";
import { betweenHooks } from "../src/hooks.ts";

const pod = {
  metadata: { name: "db", annotations: { [hookAnnotations.before]: "lock", [hookAnnotations.after]: "unlock" } },
  spec: { containers: [{ name: "main" }] },
  status: { phase: "Running" },
};

test("a pod that is paused between its hooks gets the second once it has resumed", async () => {
  const clock = virtualClock();
  const ran: string[] = [];
  let pausedUntilMs = 0;
  const open = async (_: unknown, { command }: { command: readonly string[] }) => {
    if (clock.monotonicMs() < pausedUntilMs) throw new FabricError("AGENT_PAUSED", "pod db is paused");
    ran.push(command.at(-1) ?? "");
    const exit = { channel: "exit", bytes: Buffer.from('{"code":0}') };
    return { receive: () => [exit], [Symbol.asyncDispose]: async () => undefined };
  };
  const context = {
    clock,
    agents: { open },
    transport: {},
    timeoutMs: 1_000,
    budgetMs: 1_000,
    onSpent: async () => {},
  };
  await clock.run(betweenHooks([pod as never], context as never, async () => (pausedUntilMs = 30_000)));
  expect(ran).toEqual(["lock", "unlock"]);
});
