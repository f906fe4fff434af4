import { FabricError } from "@revoada/fabric";
import { isDefect, keepWatching, messageOf, type TaskContext } from "@revoada/utils";

/** Repeats a call to a user's process. A listener may reject events for as long as it likes, so only a defect counts against the cluster's health. */
export function keepCalling(message: string, context: TaskContext, call: () => Promise<void>): Promise<void> {
  return keepWatching(message, context, () =>
    call().catch((cause: unknown) => {
      if (isDefect(cause)) throw cause;
      throw new FabricError("FACE_PROCESS_UNAVAILABLE", messageOf(cause), { cause, retryable: true });
    }),
  );
}
