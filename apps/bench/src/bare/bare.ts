import { join } from "node:path";
import { TemporaryDirectory } from "../leftovers.ts";
import { Worker } from "../processes.ts";
import type { Program } from "../turns.ts";
import type * as Replica from "./replica.ts";

/** Three processes of the bare program, which end with `stack`. The first one leads, always. */
export async function bareProgram(stack: AsyncDisposableStack): Promise<Program> {
  const directory = stack.use(new TemporaryDirectory("bare")).path;
  const start = () => stack.use(new Worker<typeof Replica>(new URL("./replica.ts", import.meta.url)));
  const workers = [start(), start(), start()] as const;
  const [leader, ...followers] = workers;
  await leader.call("lead", await Promise.all(followers.map((follower) => follower.call("follow"))));
  let logs = 0;
  return {
    name: "bare",
    members: async () => workers,
    async load(options) {
      // Each load has new logs, because this program never compacts.
      await Promise.all(workers.map((worker) => worker.call("beginLog", join(directory, `log-${(logs += 1)}`))));
      return leader.call("load", options);
    },
  };
}
