import type { Protocol, Revision, ServiceInstance } from "@revoada/fabric";
import { auditFields, auditVerb, disposeAll, fieldOf, Notifier, retry } from "@revoada/utils";
import type { BackupService } from "../backups.ts";
import type { BackupStatus } from "../core/types.ts";
import { onlyVotes } from "../nodes.ts";
import { backupsKey, backupStateKey } from "./keys.ts";
import type { BackupNeeds } from "./needs.ts";

const protocol: Protocol = { name: "/revoada/backup/1", channel: "bulk" };

/** Resolves once this node votes in a cluster that uses backups. */
async function untilNeeded({ node, nodes, catalog }: BackupNeeds, signal: AbortSignal): Promise<void> {
  const changes = new Notifier();
  const unsubscribe = nodes.onChange(() => changes.notify());
  await changes.until(() => nodes.formation().nodes.get(node.id)?.replica === "voter", signal).finally(unsubscribe);
  const { entries, revision } = await catalog.range({ start: backupStateKey }, { signal, consistency: "stale" });
  if (entries.length > 0) return;
  for await (const batch of catalog.watch({ start: backupStateKey, fromRevision: (revision + 1) as Revision, signal }))
    if (batch.type === "events" || (batch.type === "reset" && batch.entries.length > 0)) return;
  throw new Error("the watch ended");
}

/** Loads the code of backups on first use. */
export function nodeBackups(restic: string): ServiceInstance<BackupNeeds> {
  const started = Promise.withResolvers<BackupNeeds>();
  const stop = new AbortController();
  const { signal } = stop;
  let service: Promise<BackupService> | undefined;
  let status: (() => BackupStatus | undefined) | undefined;
  const open = async (): Promise<BackupService> => {
    const context = await started.promise;
    signal.throwIfAborted();
    return (service ??= import("./open.ts").then((module) => module.openOn(context, { restic, protocol })));
  };
  return {
    offers: [
      backupsKey.offer({ open, status: () => status?.(), repository: async () => (await open()).repository?.() }),
    ],
    methods: [
      {
        name: "backup",
        audit: {
          input: auditVerb("backup", (call) =>
            auditFields("id", "ids", "namespace", "as", "historyOf", "claim", "action", "path")(fieldOf(call, "order")),
          ),
          result: (last) => auditFields("id")(fieldOf(last, "result")),
        },
        async *stream(parameters, call) {
          yield* (await import("./control.ts")).answerBackup(await open(), parameters, call.signal);
        },
      },
    ],
    problems() {
      const message = status?.()?.problem;
      return message === undefined ? [] : [{ subject: "backup", message, failsHealth: true }];
    },
    start(context) {
      const taken = new AsyncDisposableStack();
      taken.defer(async () => (await service)?.[Symbol.asyncDispose]());
      taken.defer(() => stop.abort());
      taken.defer(context.transport.handle(protocol, { onStream: async (stream) => (await open()).serve(stream) }));
      started.resolve(context);
      void retry("failed to look for a backup schedule", { ...context, signal }, async () => {
        if (context.nodes.list().some((one) => one.id === context.node.id && onlyVotes(one))) return;
        await untilNeeded(context, signal);
        status = (await open()).follow();
      });
      return { [Symbol.asyncDispose]: () => disposeAll(taken) };
    },
  };
}
