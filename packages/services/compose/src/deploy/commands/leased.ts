/** The operations that hold the project's lease from their first read to their end. Each also rejects as {@link operate} does. */
import { unlessAborted } from "@revoada/utils";
import type { ProjectTarget } from "../api/project-api.ts";
import { withLease } from "../cluster/lease/with-lease.ts";
import { copyIntoService as copyInto } from "./cp/copy.ts";
import { discardDeleted as discard } from "./down/discard.ts";
import { removeFromProject as remove } from "./down/remove.ts";
import { takeDown as down } from "./down/take-down.ts";
import { undeleteVolumes as undelete } from "./down/undelete.ts";
import { exportProject as exportData } from "./export/export.ts";

function leased<Rest extends readonly unknown[], T>(
  what: string,
  operation: (target: ProjectTarget, ...rest: Rest) => Promise<T>,
): (target: ProjectTarget, ...rest: Rest) => Promise<T> {
  return (target, ...rest) => withLease(target, what, (own) => operation(own, ...rest));
}

/** Waits for the first bytes. They may come through a pipe from a `run`, which needs the lease before it prints anything. */
async function onceBegun(input: AsyncIterable<Uint8Array>): Promise<AsyncIterable<Uint8Array>> {
  const rest = input[Symbol.asyncIterator]();
  const first = await rest.next();
  return (async function* () {
    if (first.done === true) return;
    yield first.value;
    yield* { [Symbol.asyncIterator]: () => rest };
  })();
}

/** Stops and removes a project's services. Resolves with false if the cluster has nothing of it. */
export const takeDown: typeof down = leased("compose down", down);

/** Removes a project's services, or some of them, once `confirm` has accepted what that loses. Bind mounts, external volumes and all settings stay. */
export const removeFromProject: typeof remove = leased("compose down", remove);

/** Gives volumes the files that they had before a deletion. The services that mount them are down afterwards, until the next `up`. */
export const undeleteVolumes: typeof undelete = leased("compose undelete", undelete);

/** Removes the files of deleted volumes for good, while the services run. Resolves with the ids of their deletions. */
export const discardDeleted: typeof discard = leased("compose discard", discard);

/** Stops the services that run on the data, copies it, and starts them again, also after a failure. */
export const exportProject: typeof exportData = leased("compose export", exportData);

/** Copies a local path, or unpacks a tar archive, into a service. */
export const copyIntoService: typeof copyInto = async (target, source, options) => {
  const begun = typeof source === "string" ? source : await unlessAborted(onceBegun(source), target.caller.signal);
  return withLease(target, "compose cp", (own) => copyInto(own, begun, options));
};
