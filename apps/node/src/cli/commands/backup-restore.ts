import { CliValueError } from "../../errors.ts";
import { callBackups, repositoryFlags } from "../backup-client.ts";
import { showReport } from "../backup-report.ts";
import type { CommandSpec, Invocation } from "../command.ts";
import { clientFlags, defaultNamespace, namespaceFlag } from "./common.ts";

function claimOf(invocation: Invocation): string | undefined {
  const [claim, namespace] = [invocation.value("claim"), invocation.value("namespace")];
  if (claim?.includes("/") === false) return `${namespace ?? defaultNamespace}/${claim}`;
  if (namespace === undefined) return claim;
  throw new CliValueError("--namespace needs --claim NAME; a namespace cannot be restored alone");
}

/** `revoada backup restore`. */
export const restoreCommand: CommandSpec = {
  path: ["backup", "restore"],
  summary: "restore a whole cluster, or the data of one claim",
  details: [
    "BACKUP is an id or latest. On new machines, form a cluster first and give --repository.",
    "Nothing changes until all data has been read. An interrupted restore can be repeated.",
  ],
  arguments: [{ name: "BACKUP", required: true }],
  flags: [
    { name: "claim", value: "NAME", summary: "only the data of this PersistentVolumeClaim" },
    namespaceFlag,
    { name: "skip", value: "NAMESPACE/CLAIM", repeatable: true, summary: "restore all but the data of this claim" },
    { name: "node", value: "OLD=NEW", repeatable: true, summary: "the node that takes the place of one in the backup" },
    { name: "replace", summary: "confirm that present resources or data are replaced" },
    { name: "dry-run", summary: "show what would go where" },
    ...repositoryFlags,
    ...clientFlags,
  ],
  examples: [
    { command: "revoada backup restore latest -r /mnt/backups --password-file password", meaning: "on new machines" },
    { command: "revoada backup restore latest --claim data-db-0 --replace", meaning: "one volume; its pods restart" },
  ],
  async run(invocation) {
    const [id = ""] = invocation.arguments;
    const nodes: Record<string, string> = {};
    for (const pair of invocation.values("node")) {
      const [, from = "", to] = /^([^=]+)=([^=]+)$/.exec(pair) ?? [];
      if (to === undefined || Object.hasOwn(nodes, from))
        throw new CliValueError(`--node: expected OLD=NEW, each OLD once, got ${JSON.stringify(pair)}`);
      nodes[from] = to;
    }
    const [claim, replace, dryRun] = [claimOf(invocation), invocation.has("replace"), invocation.has("dry-run")];
    const skip = invocation.values("skip");
    const report = await callBackups(invocation, "restore", { id, claim, skip, nodes, replace, dryRun });
    showReport(invocation, `${dryRun ? "would restore" : "restored"}${claim === undefined ? "" : " from"}`, report);
  },
};
