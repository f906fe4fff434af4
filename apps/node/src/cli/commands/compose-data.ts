import type { FlagSpec } from "../command.ts";

/** The flags by which `revoada compose up` and `run` are told what an edit means for the data. None is kept for a later run. */
export const dataFlags: readonly FlagSpec[] = [
  {
    name: "rename",
    value: "OLD=NEW",
    summary: "give a volume or service the data and settings of an earlier one; repeatable",
    repeatable: true,
  },
  {
    name: "abandon",
    value: "NAME",
    summary: "go on without the data of a volume, or of a service that has left the file; repeatable",
    repeatable: true,
  },
  { name: "fresh", summary: "start from the local files, or empty, although another project may have the data" },
  { name: "adopt", summary: "update the cluster's project of this name although it came from other files" },
  { name: "renew-anon-volumes", short: "V", summary: "give the services new anonymous volumes" },
];
