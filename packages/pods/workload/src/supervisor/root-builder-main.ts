/** The process of `buildRootApart`, which ends it. */
import { once } from "node:events";
import { realpathSync } from "node:fs";
import { MountNamespace } from "./mount-namespace.ts";
import { planMounts } from "./mount-plan.ts";
import { buildRoot } from "./program-root.ts";
import type { BuildMessage, BuildOrder } from "./root-builder.ts";

process.on("disconnect", () => process.kill(process.pid, "SIGKILL"));
const [order] = (await once(process, "message")) as [BuildOrder];

class ParentsNamespace extends MountNamespace {
  readonly pid = order.pid;

  async run(...commands: readonly (readonly string[])[]): Promise<void> {
    process.send?.({ commands });
    const [{ error }] = (await once(process, "message")) as [BuildMessage];
    if (error !== undefined) throw new Error(error);
  }
}

try {
  const mounts = order.mounts.map((one) =>
    one.isExternal === true ? { ...one, source: realpathSync(one.source) } : one,
  );
  await buildRoot(new ParentsNamespace(), planMounts(mounts), order);
  process.send?.({});
} catch (error) {
  process.send?.({ error: (error as Error).message });
}
