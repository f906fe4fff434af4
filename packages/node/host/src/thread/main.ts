/** The entry of a thread that runs tasks. */
import { type MessagePort, parentPort, workerData } from "node:worker_threads";
import type { FacePlugin, FacePluginModule } from "@revoada/fabric";
import { onIgnoredDefect } from "@revoada/utils";
import { Channel } from "./channel.ts";
import { toPortable } from "./portable.ts";
import type { PluginSource, TaskPort, ThreadApi, ThreadOwnerApi } from "./protocol.ts";
import { acceptTask } from "./remote-services.ts";
import { runTask } from "./task.ts";

async function loadPlugin({ module, settings }: PluginSource): Promise<FacePlugin> {
  return ((await import(module)) as FacePluginModule).facePlugin(settings);
}

const control = new Channel<ThreadOwnerApi, ThreadApi>(workerData as MessagePort, {
  ping: () => undefined,
  async preload([source, part]) {
    await (await loadPlugin(source))[part]?.();
  },
  async preloadModule([url]) {
    await import(url);
  },
  // Unlike `--expose-gc`, this changes nothing for the rest of the process. The session has no socket.
  async collectGarbage() {
    const { Session } = await import("node:inspector/promises");
    const session = new Session();
    session.connect();
    await session.post("HeapProfiler.collectGarbage");
    setImmediate(() => session.disconnect());
  },
});

onIgnoredDefect((reason, error) => control.notify("ignoredDefect", [reason, toPortable(error)]));

parentPort?.on("message", (port: TaskPort) =>
  acceptTask(port, async (task, services) => {
    if (task.kind !== "service") return runTask({ ...task, plugin: await loadPlugin(task.plugin) }, services);
    return runTask({ ...task, plugin: task.plugin && (await loadPlugin(task.plugin)) }, services);
  }),
);
