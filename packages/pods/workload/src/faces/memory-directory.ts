import { isFabricError, type RuntimeResources } from "@revoada/fabric";
import { isMemoryMount } from "@revoada/utils/runtime";

/** Puts an existing directory into memory unless it is there. Resolves with the reason if it stays on disk. */
export async function keepInMemory(
  runtime: RuntimeResources | undefined,
  directory: string,
  sizeBytes: number,
): Promise<string | undefined> {
  if (isMemoryMount(directory)) return undefined;
  if (runtime?.mountMemory === undefined) return "the runtime mounts no tmpfs";
  try {
    await runtime.mountMemory(directory, { sizeBytes });
    return undefined;
  } catch (error) {
    if (isFabricError(error, "RUNTIME_UNSUPPORTED")) return error.message;
    throw error;
  }
}
