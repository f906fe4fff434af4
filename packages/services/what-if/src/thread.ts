/** The task of the thread that predicts. */
import type { FacePlugin, FacePluginModule } from "@revoada/fabric";
import { predict } from "./engine/predict.ts";
import type { Prediction } from "./prediction.ts";
import type { Snapshot } from "./snapshot.ts";

/** What lets this thread make a face's plugin. */
export interface FaceSource extends NonNullable<FacePlugin["source"]> {
  readonly name: string;
  readonly parts: readonly ("controller" | "admission")[];
}

/** Most predictions need no face, so nothing is imported before it is used. */
function lazyPlugin({ name, module, settings, parts }: FaceSource): FacePlugin {
  const load = async (): Promise<FacePlugin> => ((await import(module)) as FacePluginModule).facePlugin(settings);
  return { name, ...Object.fromEntries(parts.map((part) => [part, async () => (await load())[part]?.()])) };
}

export function predictLosses(
  snapshot: Snapshot,
  losses: readonly (readonly string[])[],
  faces: readonly FaceSource[],
): Promise<readonly Prediction[]> {
  return predict(snapshot, losses, { faces: faces.map(lazyPlugin) });
}
