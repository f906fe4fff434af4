import dns from "node:dns/promises";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { type Attempt, connectHost, firstSuccess } from "@revoada/fabric/internal/node";
import { afterEach, expect, test, vi } from "vitest";
import { RecentFailures } from "../src/node/recent-failures.ts";

afterEach(() => void vi.useRealTimers().restoreAllMocks());

/** Three servers, whose attempts the test settles. */
function race() {
  vi.useFakeTimers();
  const stop = new AbortController();
  const attempts: (Attempt & PromiseWithResolvers<string>)[] = [];
  const failed = new Set<string>();
  const options = { staggerMs: 100, signal: stop.signal, onFailure: (name: string) => void failed.add(name) };
  const result = firstSuccess(["a", "b", "c"], options, (_name, attempt) => {
    const outcome = Promise.withResolvers<string>();
    attempts.push({ ...attempt, ...outcome });
    return outcome.promise;
  }).catch((error: Error) => error.message);
  return { attempts, failed, result, stop, aborted: () => attempts.map(({ signal }) => signal.aborted) };
}

test("a slow server is joined by the next and can still win, which ends the other attempt", async () => {
  const { attempts, failed, result, aborted } = race();
  attempts[0]?.postponeNext(500);
  await vi.advanceTimersByTimeAsync(499);
  expect(attempts).toHaveLength(1);
  await vi.advanceTimersByTimeAsync(1);
  attempts[0]?.resolve("a");
  expect([await result, aborted(), [...failed], vi.getTimerCount()]).toEqual(["a", [false, true], ["a"], 0]);
});

test("a failure starts the next attempt at once, and the first server's error is reported when all have failed", async () => {
  const { attempts, result } = race();
  await vi.advanceTimersByTimeAsync(100);
  for (const index of [1, 2, 0]) {
    attempts[index]?.reject(new Error(`error ${index}`));
    await vi.advanceTimersByTimeAsync(0);
  }
  expect([await result, vi.getTimerCount()]).toEqual(["error 0", 0]);
});

test("an abort ends the attempts and blames no server", async () => {
  const { stop, result, aborted, failed } = race();
  stop.abort(new Error("stopped"));
  expect([await result, aborted(), failed.size, vi.getTimerCount()]).toEqual(["stopped", [true], 0, 0]);
});

test("a failure is forgotten after its time", () => {
  vi.useFakeTimers();
  const failures = new RecentFailures(1_000);
  failures.add("a");
  expect([failures.has("a"), failures.has("b")]).toEqual([true, false]);
  vi.advanceTimersByTime(1_000);
  expect(failures.has("a")).toBe(false);
});

test("a name is reached at its second address if the first refuses", async () => {
  await using server = createServer((socket) => socket.end());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const found = ["127.0.0.2", "127.0.0.1"].map((address) => ({ address, family: 4 }));
  vi.spyOn(dns, "lookup").mockResolvedValue(found as never);
  const { port } = server.address() as AddressInfo;
  const socket = await connectHost({ host: "two.test", port }, new AbortController().signal);
  expect(socket.remoteAddress).toBe("127.0.0.1");
  socket.destroy();
});
