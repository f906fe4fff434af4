import type { FaceControllerContext, FacePlugin } from "@revoada/fabric";
import type { WriteReviewer } from "@revoada/workload/internal/controller";

/** The plugin's reviewer, which is imported for the first review, and again if that fails. Undefined if it has none. */
export function lazyReviewer(
  plugin: FacePlugin | undefined,
  context: FaceControllerContext,
): WriteReviewer | undefined {
  const load = plugin?.admission;
  if (load === undefined) return undefined;
  let reviewer: WriteReviewer | undefined;
  return {
    async review(write) {
      const module = await load();
      reviewer ??= module.writeReviewer(context) as WriteReviewer;
      return reviewer.review(write);
    },
  };
}
