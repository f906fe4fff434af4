import { type Clock, noLeases, prescribedSolo } from "@revoada/fabric";
import { memoryCatalog, memoryFaceContext } from "@revoada/fabric/memory";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import { defaultFormats } from "@revoada/format";
import { TaskRunner } from "@revoada/host/internal/service";
import { onTestFinished } from "vitest";

/** A node in memory, with real threads that end with the test. */
export function testServices(clock: Clock = systemClock()) {
  const stop = new AbortController();
  const strategy = prescribedSolo();
  const context = memoryFaceContext({
    clock,
    random: systemRandom(),
    formats: defaultFormats(),
    directory: "/nonexistent",
    signal: stop.signal,
  });
  const tasks = new TaskRunner(context);
  onTestFinished(() => {
    stop.abort();
    return tasks[Symbol.asyncDispose]();
  });
  return { ...context, catalog: memoryCatalog(), leases: noLeases, strategy: () => strategy, tasks };
}
