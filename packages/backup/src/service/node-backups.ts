import type { BackupService, BackupStatus } from "@revoada/backup";
import type { Protocol, Revision } from "@revoada/fabric";
import { privateKey } from "@revoada/fabric/objects";
import { Notifier, ReleaseStack } from "@revoada/fabric/util";
import { retry } from "@revoada/workload/controller";
import type { ServiceContext, ServiceInstance } from "../../../host/src/service.ts";

const protocol: Protocol = { name: "/revoada/backup/1", channel: "bulk" };
export const backupStateKey: Uint8Array = privateKey("backup", Buffer.from("state"));

/** Resolves once this node votes in a cluster that uses backups. */
async function untilNeeded({ node, nodes, catalog }: ServiceContext, signal: AbortSignal): Promise<void> {
  const changes = new Notifier();
  const unsubscribe = nodes.onChange(() => changes.notify());
  await changes.until(() => nodes.formation().nodes.get(node.id)?.replica === "voter", signal).finally(unsubscribe);
  const { entries, revision } = await catalog.range({ start: backupStateKey }, { signal, consistency: "stale" });
  if (entries.length > 0) return;
  for await (const batch of catalog.watch({ start: backupStateKey, fromRevision: (revision + 1) as Revision, signal }))
    if (batch.type === "events" || (batch.type === "reset" && batch.entries.length > 0)) return;
  throw new Error("the watch ended");
}

/** Loads `@revoada/backup` on first use. */
export function nodeBackups(restic: string): ServiceInstance {
  const started = Promise.withResolvers<ServiceContext>();
  const stop = new AbortController();
  const { signal } = stop;
  let service: Promise<BackupService> | undefined;
  let status: (() => BackupStatus | undefined) | undefined;
  const open = async (): Promise<BackupService> => {
    const context = await started.promise;
    signal.throwIfAborted();
    return (service ??= import("../../../pod-host/src/volumes/backup-volumes.ts").then((module) => module.openOn(context, { restic, protocol })));
  };
  return {
    provides: { backups: { open, status: () => status?.() } },
    problems() {
      const message = status?.()?.problem;
      return message === undefined ? [] : [{ subject: "backup", message, failsHealth: true }];
    },
    start(context) {
      const taken = new ReleaseStack();
      taken.defer(async () => (await service)?.[Symbol.asyncDispose]());
      taken.defer(() => stop.abort());
      taken.defer(context.transport.handle(protocol, { onStream: async (stream) => (await open()).serve(stream) }));
      context.control.register("backup", async function* (parameters, call) {
        yield* (await import("./control.ts")).answerBackup(await open(), parameters, call.signal);
      });
      started.resolve(context);
      void retry("failed to look for a backup schedule", { ...context, signal }, async () => {
        await untilNeeded(context, signal);
        status = (await open()).follow();
      });
      return { [Symbol.asyncDispose]: () => taken.release() };
    },
  };
}
