import type { ResourceSelector, Revision } from "@revoada/fabric";
import { type FaceControllerContext, type FaceControllerModule, retry } from "@revoada/workload";
import type { FaceExtension } from "./extensions.ts";
import { importFaceModule } from "../../../../apps/node/src/faces/load.ts";

/** Runs each face's controller from the first object that needs it until the signal aborts. Resolves once all have stopped. */
export async function runFaceControllers(
  extensions: readonly FaceExtension[],
  shared: FaceControllerContext,
): Promise<void> {
  const running = extensions
    .filter(({ triggers }) => triggers.length > 0)
    .map((extension) => {
      const context = { ...shared, logger: shared.logger.child({ face: extension.name }) };
      return retry("face controller failed; retrying", context, () => runController(extension, context));
    });
  await Promise.all(running);
}

async function runController(extension: FaceExtension, parent: FaceControllerContext): Promise<void> {
  const attempt = new AbortController();
  const signal = AbortSignal.any([parent.signal, attempt.signal]);
  const context = { ...parent, signal };
  const stopped = new Promise((resolve) => signal.addEventListener("abort", resolve, { once: true }));
  try {
    await Promise.race(extension.triggers.map((selector) => untilExists(selector, context)));
    const module = await importFaceModule<FaceControllerModule>(`${extension.package}/controller`, "start");
    signal.throwIfAborted();
    context.logger.info("starting face controller");
    const controller = await module.start(context);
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
