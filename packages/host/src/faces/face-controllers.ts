import type { FacePlugin, ResourceSelector, Revision } from "@revoada/fabric";
import { retry, type FaceControllerContext } from "@revoada/workload";

/** Runs each face's controller from the first object that needs it until the signal aborts. Resolves once all have stopped. */
export async function runFaceControllers(plugins: readonly FacePlugin[], shared: FaceControllerContext): Promise<void> {
  const running = plugins
    .filter(({ triggers = [], controller }) => triggers.length > 0 && controller !== undefined)
    .map((plugin) => {
      const context = { ...shared, logger: shared.logger.child({ face: plugin.name }) };
      return retry("face controller failed; retrying", context, () => runController(plugin, context));
    });
  await Promise.all(running);
}

async function runController(plugin: FacePlugin, parent: FaceControllerContext): Promise<void> {
  const attempt = new AbortController();
  const signal = AbortSignal.any([parent.signal, attempt.signal]);
  const context = { ...parent, signal };
  const stopped = new Promise((resolve) => signal.addEventListener("abort", resolve, { once: true }));
  try {
    await Promise.race((plugin.triggers ?? []).map((selector) => untilExists(selector, context)));
    const module = await plugin.controller?.();
    signal.throwIfAborted();
    context.logger.info("starting face controller");
    const controller = await module?.start(context);
    await stopped;
    await controller?.[Symbol.asyncDispose]();
  } finally {
    attempt.abort();
  }
}

async function untilExists(selector: ResourceSelector, { objects, signal }: FaceControllerContext): Promise<void> {
  const { items, revision } = await objects.list(selector, { limit: 1, count: false, signal });
  if (items.length > 0) return;
  for await (const batch of objects.watch(selector, { fromRevision: (revision + 1) as Revision, signal }))
    if (batch.type === "changes") return;
  throw new Error("the watch ended");
}
