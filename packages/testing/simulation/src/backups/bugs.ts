import type { PlantedBug } from "../planted-bug.ts";

export const backupBugs: readonly PlantedBug[] = [
  {
    number: 1,
    title: "retention counts backups, and not the copies of each volume",
    breaks: ["newest-copy-stays"],
    patches: [
      {
        file: "services/backup/src/core/retention.ts",
        text: "...histories.flatMap((history) => keptByRules(history, keep)),",
        replacement: "",
      },
      {
        file: "services/backup/src/core/retention.ts",
        text: "...newestCopies(backups).map(({ backup }) => backup),",
        replacement: "",
      },
    ],
  },
  {
    number: 2,
    title: "a hook turns freezing off, and the copy counts as sound",
    breaks: ["data-is-sound"],
    patches: [
      {
        file: "services/backup/src/volume-export.ts",
        text: "(pod) => !mayFreeze(pod)",
        replacement: '(pod) => hasHook(pod, "before")',
      },
      {
        file: "services/backup/src/volume-export.ts",
        text: "if (running.size > 0) return notFrozen;",
        replacement: "if (!users.every(mayFreeze)) return notFrozen;",
      },
    ],
  },
  {
    number: 3,
    title: "a pod may start on files that were copied under a running program",
    breaks: ["data-is-sound"],
    patches: [
      { file: "services/backup/src/core/manifest.ts", text: "copy?.method === notFrozen || ", replacement: "" },
    ],
  },
  {
    number: 4,
    title: "a file with holes that grew during the copy reaches tar as it was stored",
    breaks: ["backup-restores"],
    patches: [{ file: "pods/pod-host/src/volumes/archive.ts", text: "repairedArchive(chunks)", replacement: "chunks" }],
  },
  {
    number: 5,
    title: "retention runs only after a backup was stored",
    breaks: ["full-repository-recovers"],
    patches: [
      {
        file: "services/backup/src/attempt.ts",
        text: "job.signal.aborted || !(isConfigured || isFull)",
        replacement: "true",
      },
    ],
  },
  {
    number: 6,
    title: "a restore gives way to a backup",
    breaks: ["restore-never-waits"],
    patches: [
      {
        file: "services/backup/src/exclusive.ts",
        text: "const maxPreemptions = 5;",
        replacement: "const maxPreemptions = 0;",
      },
    ],
  },
];
