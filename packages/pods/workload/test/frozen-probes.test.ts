import { virtualClock } from "@revoada/fabric/memory";
import { sleep } from "@revoada/utils";
import { expect, test, vi } from "vitest";
import { ContainerProbes } from "../src/agent/probes/container-probes.ts";

test("probes that overlap a freeze do not count, and the next one does", async () => {
  const clock = virtualClock();
  const frozenMs = clock.monotonicMs() + 500;
  const thawedMs = clock.monotonicMs() + 9_500;
  const listener = { onHealth: vi.fn(), onFailure: vi.fn() };
  using _ = new ContainerProbes(
    { name: "main", livenessProbe: { periodSeconds: 1, failureThreshold: 1 } },
    {
      ...{ clock, listener },
      run: (_probe, timeoutMs) => sleep(timeoutMs, { clock }).then(() => ({ isSuccess: false, message: "timed out" })),
      wasFrozen: (sinceMs) => clock.monotonicMs() >= frozenMs && sinceMs <= thawedMs,
    },
  );
  await clock.advanceAsync(10_000);
  expect(listener.onFailure).not.toHaveBeenCalled();
  await clock.advanceAsync(2_000);
  expect(listener.onFailure).toHaveBeenCalledWith("liveness", expect.anything(), true);
});
