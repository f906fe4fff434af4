import { noLeases, prescribedSolo } from "@revoada/fabric";
import { memoryCatalog, memoryFaceContext } from "@revoada/fabric/memory";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import { defaultFormats } from "@revoada/format";
import { onTestFinished } from "vitest";
import type { FaceHostOptions } from "../../src/faces/face-host.ts";
import { TaskRunner, type TaskRunnerOptions } from "../../src/thread/task-runner.ts";
import { temporaryDirectory } from "../helpers.ts";

/** A node in memory, with real threads that end with the test. */
export function testServices(
  given: Partial<FaceHostOptions> = {},
  limits: Partial<TaskRunnerOptions> = {},
): FaceHostOptions {
  const stop = new AbortController();
  const strategy = prescribedSolo();
  const environment = { clock: systemClock(), random: systemRandom(), formats: defaultFormats() };
  const context = memoryFaceContext({ ...environment, directory: temporaryDirectory(), signal: stop.signal });
  const tasks = new TaskRunner({ ...context, ...given, ...limits });
  onTestFinished(() => {
    stop.abort();
    return tasks[Symbol.asyncDispose]();
  });
  return {
    ...context,
    catalog: memoryCatalog(),
    leases: noLeases,
    strategy: () => strategy,
    tasks,
    onServing: () => undefined,
    ...given,
  };
}
