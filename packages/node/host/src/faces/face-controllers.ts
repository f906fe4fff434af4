import type { FacePlugin } from "@revoada/fabric";
import { retry } from "@revoada/utils";
import type { TaskRunner } from "../thread/task-runner.ts";
import type { TaskServices } from "../thread/task.ts";
import { untilExists } from "./triggers.ts";

/** Runs each face's controller from the first object that needs it until the signal aborts. Resolves once all have stopped. */
export async function runFaceControllers(
  plugins: readonly FacePlugin[],
  tasks: TaskRunner,
  shared: TaskServices,
): Promise<void> {
  const running = plugins.map(async (plugin) => {
    const { name, triggers = [], controller } = plugin;
    if (triggers.length === 0 || controller === undefined) return;
    const services = { ...shared, logger: shared.logger.child({ face: name }) };
    await retry("face controller failed; retrying", services, async () => {
      await untilExists(triggers, services);
      services.logger.info("starting face controller");
      await tasks.run({ kind: "controller", plugin }, services);
    });
  });
  await Promise.all(running);
}
