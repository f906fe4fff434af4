import { silentLogger } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { FailureMonitor } from "@revoada/utils";
import { expect, test, vi } from "vitest";
import { keepCalling } from "../src/events/keep-calling.ts";
import { EventPool } from "../src/events/pool.ts";
import { ListenerProtocol } from "../src/events/protocol.ts";
import { testSignal } from "./support.ts";

test("a listener's result is read from output that arrives byte by byte", async () => {
  const protocol = new ListenerProtocol(expect.fail);
  const say = async (text: string) => Buffer.from(text).forEach((byte) => protocol.receive(Uint8Array.of(byte)));
  await say("READY\n");
  expect(await protocol.send(() => say("RESULT 4\nFAILREADY\n"), testSignal())).toBe("FAIL");
  expect(await protocol.send(async () => protocol.close(), testSignal())).toBe("");
});

test("a listener that writes anything else gets no events", async () => {
  const onViolation = vi.fn();
  const protocol = new ListenerProtocol(onViolation);
  protocol.receive(Buffer.from("hello\nREADY\n"));
  await expect(protocol.ready(testSignal())).rejects.toThrow("other than READY");
  expect(onViolation).toHaveBeenCalledOnce();
});

test("a pool matches subtypes and delivers a rejected event again", async () => {
  const pool = new EventPool("p", { events: ["TICK_5", "PROCESS_STATE"], bufferSize: 10 }, silentLogger);
  expect(["TICK_60", "PROCESS_STATE_FATAL"].map((type) => pool.subscribes(type))).toEqual([false, true]);
  pool.add(7, "TICK_5", "when:5");
  pool.add(8, "TICK_5", "when:10");
  await expect(pool.deliverNext(async () => "FAIL", testSignal())).rejects.toThrow("rejected");
  const deliver = vi.fn(async () => "OK");
  await pool.deliverNext(deliver, testSignal());
  expect(deliver).toHaveBeenCalledWith(
    "ver:3.0 server:supervisor serial:7 pool:p poolserial:0 eventname:TICK_5 len:6\nwhen:5",
  );
});

test("a listener that keeps rejecting an event does not fail health, but a defect does", async () => {
  const clock = virtualClock();
  const monitor = new FailureMonitor(silentLogger);
  const context = { clock, logger: monitor.logger, signal: testSignal() };
  const pool = new EventPool("p", { events: ["TICK_5"], bufferSize: 10 }, silentLogger);
  pool.add(7, "TICK_5", "when:5");
  void keepCalling("rejected", context, () => pool.deliverNext(async () => "FAIL", context.signal));
  void keepCalling("broken", context, () => Promise.reject(new TypeError("no pool")));
  await clock.advanceAsync(60_000);
  expect(monitor.failingTasks()).toEqual([{ task: "broken", error: "no pool" }]);
});
