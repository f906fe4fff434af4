/** The service. It watches two keys, and loads the code of backups on first use. */
import type { Protocol, ServiceHost } from "@revoada/fabric";
import type { ServiceDefinition } from "@revoada/service-kit";
import { untilRoles } from "@revoada/service-kit/internal";
import { whenAborted } from "@revoada/utils";
import type { BackupService } from "../backups.ts";
import type { BackupStatus } from "../core/types.ts";
import { onlyVotes } from "../nodes.ts";
import { replacedRecord } from "../replaced/store.ts";
import { stateRecord } from "../store.ts";
import { backupCommand } from "./command.ts";
import { backupsKey } from "./keys.ts";
import type { BackupNeeds } from "./needs.ts";

const protocol: Protocol = { name: "/revoada/backup/1", channel: "bulk" };

function followsSchedule({ node, nodes }: ServiceHost): boolean {
  const isVoter = nodes.formation().nodes.get(node.id)?.replica === "voter";
  return isVoter && !nodes.list().some((one) => one.id === node.id && onlyVotes(one));
}

export function nodeBackups(restic: string, started: Promise<BackupNeeds>): ServiceDefinition {
  // The host's signal aborts before the disposal, during which a commit may still need the volumes.
  const disposed = new AbortController();
  let service: Promise<BackupService> | undefined;
  let status: (() => BackupStatus | undefined) | undefined;
  const open = async (): Promise<BackupService> => {
    const host = await started;
    host.signal.throwIfAborted();
    service ??= import("./open.ts").then(({ openOn }) =>
      openOn({ ...host, signal: disposed.signal }, { restic, protocol }),
    );
    return service;
  };
  return {
    start: () => ({
      async [Symbol.asyncDispose]() {
        try {
          await (await service)?.[Symbol.asyncDispose]();
        } finally {
          disposed.abort();
        }
      },
    }),
    // Not `runsOn`: the schedule cannot be stopped, and a node that has lost its vote leaves the work to a master.
    async untilUsed(host) {
      await untilRoles(host, () => followsSchedule(host));
      // A restore from a repository that is not configured stores no state.
      const found = new AbortController();
      const watching = { ...host, signal: AbortSignal.any([host.signal, found.signal]) };
      await Promise.race([stateRecord.untilStored(watching), replacedRecord.untilStored(watching)]).finally(() =>
        found.abort(),
      );
    },
    async run({ signal }) {
      status = (await open()).follow();
      await new Promise<void>((resolve) => whenAborted(signal, () => resolve()));
    },
    failureMessage: "failed to look for a backup schedule",
    calls: [{ protocol, bind: () => ({ onStream: async (stream) => (await open()).serve(stream) }) }],
    methods: [
      backupCommand.handle(async function* (call, { signal }) {
        yield* (await import("./control.ts")).answerBackup(await open(), call, signal);
      }),
    ],
    offers: [
      backupsKey.offer({ open, status: () => status?.(), repository: async () => (await open()).repository?.() }),
    ],
    problems() {
      const message = status?.()?.problem;
      return message === undefined ? [] : [{ subject: "backup", message, failsHealth: true }];
    },
  };
}
