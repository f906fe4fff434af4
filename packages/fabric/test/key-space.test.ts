import type { KeySpace } from "@revoada/fabric";
import { keySpaceContract, virtualTime } from "@revoada/fabric/contract/catalog";
import { memorySpace, virtualClock } from "@revoada/fabric/memory";
import { expect, test } from "vitest";

function contractOf(change: (space: KeySpace) => KeySpace) {
  return keySpaceContract(async () => {
    const clock = virtualClock();
    return { time: virtualTime(clock), space: change(memorySpace({ clock })), [Symbol.asyncDispose]: async () => {} };
  });
}

for (const { name, run } of contractOf((space) => space)) test(`in memory, ${name}`, run);

test("the contract fails a space whose progress overtakes an event", async () => {
  const cases = contractOf((space) => ({ ...space, watch: (request) => space.watch({ ...request, fromRevision: 5 }) }));
  await expect(cases.find(({ name }) => name.startsWith("progress"))?.run()).rejects.toThrow("progress 5");
});
