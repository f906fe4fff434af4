import type { BackupReport, RestoreOrder } from "@revoada/backup";
import type { App } from "@revoada/fabric";
import { CliValueError } from "../../errors.ts";
import { repositoryFlags } from "../backup-client.ts";
import { renderReport, showReport } from "../backup-report.ts";
import type { CommandSpec, Invocation } from "../command.ts";
import { restoreAfterAsking } from "../confirmed-restore.ts";
import { yesFlag } from "../losses.ts";
import { checkApps, exitCodeAfter, renderOutcome, waitFlags, waitTimeoutOf } from "../restored-apps.ts";
import { showCopy } from "../restored-copy.ts";
import { pathFlag, pathOf } from "./backup-path.ts";
import { clientFlags, defaultNamespace, namespaceFlag, show } from "./common.ts";
import { takeOverFlag, takeOverOf } from "./take-over-flag.ts";

type Scope = Pick<RestoreOrder, "claim" | "namespace">;

function scopeOf(invocation: Invocation): Scope {
  const claim = pathOf(invocation) ?? invocation.value("claim");
  const namespace = invocation.value("namespace");
  if (claim === undefined) return { namespace };
  if (!claim.includes("/")) return { claim: `${namespace ?? defaultNamespace}/${claim}` };
  if (namespace === undefined) return { claim };
  throw new CliValueError("give the namespace either in --claim or as --namespace");
}

/** The values of `--size` or `--class` by `namespace/claim`, or by `*`. Undefined without any. */
function choicesOf(
  invocation: Invocation,
  flag: string,
  { claim, namespace }: Scope,
): Record<string, string> | undefined {
  const choices = new Map<string, string>();
  const home = namespace ?? claim?.split("/")[0];
  for (const text of invocation.values(flag)) {
    const [, name = "*", value] = /^(?:([^=]+)=)?([^=]+)$/.exec(text) ?? [];
    const key = name === "*" || name.includes("/") || home === undefined ? name : `${home}/${name}`;
    if (value === undefined || choices.has(key))
      throw new CliValueError(
        `--${flag}: expected [CLAIM=]${flag.toUpperCase()}, each CLAIM once, got ${JSON.stringify(text)}`,
      );
    choices.set(key, value);
  }
  return choices.size === 0 ? undefined : Object.fromEntries(choices);
}

/** The programs of other faces have no namespace, but their claims have. */
function isAffected(app: App, { claim, namespace }: Scope, { volumes }: BackupReport): boolean {
  if (claim === undefined && namespace === undefined) return true;
  if (claim !== undefined && volumes.some(({ namespaces }) => namespaces?.includes(app.namespace ?? ""))) return true;
  return app.namespace === namespace || volumes.some(({ name }) => app.claims.includes(name));
}

/** `revoada backup restore`. */
export const restoreCommand: CommandSpec = {
  path: ["backup", "restore"],
  summary: "restore a whole cluster, one namespace, or the data of one claim or path",
  details: [
    "BACKUP is an id or latest. On new machines, form a cluster first and give --repository.",
    "Nothing stops until all data is on the disks. A restore that cannot fit is refused, also by --dry-run.",
    "An interrupted restore can be repeated.",
    "Then waits for the apps, and exits with 1 if one has started and does not answer. The data is back in any case.",
  ],
  arguments: [{ name: "BACKUP", required: true }],
  flags: [
    { name: "claim", value: "NAME", summary: "only the data of this PersistentVolumeClaim" },
    { ...namespaceFlag, summary: "only this namespace; with --claim, the namespace of the claim" },
    pathFlag,
    { name: "as", value: "NAME", summary: "restore the namespace under this name, as a copy without a way in or out" },
    {
      name: "skip",
      value: "NAMESPACE/CLAIM",
      repeatable: true,
      summary: "restore all but this claim, or this NODE:/PATH",
    },
    { name: "node", value: "OLD=NEW", repeatable: true, summary: "the node that takes the place of one in the backup" },
    {
      name: "size",
      value: "[CLAIM=]SIZE",
      repeatable: true,
      summary: "another limit for a claim, larger or smaller, or none",
    },
    {
      name: "class",
      value: "[CLAIM=]CLASS",
      repeatable: true,
      summary: "another class, such as local-path; without CLAIM, for all",
    },
    { name: "replace", summary: "replace present resources or data, after asking" },
    yesFlag,
    { name: "allow-unsound", summary: "start pods also on files that were copied without a freeze" },
    { name: "allow-missing-images", summary: "go on although a node cannot get an image; its pods then wait" },
    { name: "dry-run", summary: "show what would go where" },
    takeOverFlag,
    ...waitFlags,
    ...repositoryFlags,
    ...clientFlags,
  ],
  examples: [
    { command: "revoada backup restore latest -r /mnt/backups --password-file password", meaning: "on new machines" },
    { command: "revoada backup restore latest --namespace shop", meaning: "a namespace that was deleted" },
    { command: "revoada backup restore latest --namespace shop --as shop-test", meaning: "a copy beside the live app" },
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
    const scope = scopeOf(invocation);
    const timeoutMs = waitTimeoutOf(invocation);
    const dryRun = invocation.has("dry-run");
    const report = await restoreAfterAsking(invocation, {
      ...scope,
      id,
      as: invocation.value("as"),
      nodes,
      dryRun,
      sizes: choicesOf(invocation, "size", scope),
      classes: choicesOf(invocation, "class", scope),
      skip: invocation.values("skip"),
      replace: invocation.has("replace"),
      allowMissingImages: invocation.has("allow-missing-images") || undefined,
      allowUnsound: invocation.has("allow-unsound") || undefined,
      ...takeOverOf(invocation),
    });
    if (report.copy !== undefined) return showCopy(invocation, report, timeoutMs);
    const isPart = (scope.claim ?? scope.namespace) !== undefined;
    const what = `${scope.namespace === undefined ? "" : ` namespace ${scope.namespace}`}${isPart ? " from" : ""}`;
    if (dryRun) return showReport(invocation, `would restore${what}`, report);
    const checked = await checkApps(invocation, timeoutMs, (app) => isAffected(app, scope, report));
    const whose = scope.namespace === undefined ? "" : ` of namespace ${scope.namespace}`;
    const isRestored = checked.outcome === "restored";
    const isIdle =
      isRestored && scope.namespace !== undefined && checked.apps.every(({ result }) => result === "stopped");
    const done = isRestored && !isIdle ? `restored${what}` : `the data${whose} is back from`;
    const ending = isIdle ? "no app runs there. To start a Compose project, run: revoada compose up\n" : "";
    show(
      invocation,
      { ...report, ...checked },
      (paint) => renderReport(done, report, paint) + renderOutcome(checked, paint) + ending,
    );
    return exitCodeAfter(invocation, checked);
  },
};
