import { stat } from "node:fs/promises";
import { join } from "node:path";
import { PodRuntimeError, type RunMount, type RunPod, type RunSpec, type RunUser } from "@revoada/fabric";
import { ignore } from "@revoada/utils";
import { isInRange, namespaceIds, nobodyId } from "../../../core/agent/namespace-ids.ts";
import type { IdRange } from "../../../core/agent/user-policy.ts";
import type { StartRun } from "../../../supervisor/protocol.ts";
import { hostPathOf } from "../find-command.ts";
import type { ProcessRuntimeOptions } from "../process-runtime.ts";
import { NamespaceAccounts } from "./namespace-accounts.ts";
import { changeOwner, findOwner } from "./volume-owners.ts";

type Pod = Pick<RunPod, "id" | "namespace">;
type Options = Pick<ProcessRuntimeOptions, "directory" | "hasEarlierNodes" | "logger">;

interface PodUsers {
  readonly namespace: string;
  /** By program, the user of its latest run. Runs of earlier releases reserve nothing. */
  readonly programs: Map<string, { readonly user: RunUser; readonly isReserved: boolean }>;
}

interface Start {
  readonly spec: RunSpec;
  /** The programs of the pod that run now. */
  readonly running: readonly string[];
  readonly signal: AbortSignal | undefined;
}

/** The most namespaces whose files one start takes over in a volume. */
const maxFormerOwners = 16;

const only = (id: number): IdRange => ({ from: id, to: id });

function refuse(reason: string): never {
  throw new PodRuntimeError("RUNTIME_FORBIDDEN_USER", reason);
}

/**
 * Keeps the processes of namespaces apart. Linux shows a process's variables, memory and mounts only to those with both its user and its group
 * (ptrace(2)), so a namespace's group also protects the programs that have chosen a user.
 */
export class NamespaceUsers {
  readonly #accounts: NamespaceAccounts;
  readonly #options: Options;
  readonly #pods = new Map<string, PodUsers>();

  constructor(options: Options) {
    this.#accounts = new NamespaceAccounts(join(options.directory, "users.json"), options.logger);
    this.#options = options;
  }

  /** The user of a program's latest run, or else its namespace's. */
  async userOf(pod: Pod, program: string): Promise<RunUser> {
    const id = await this.#accounts.idOf(pod.namespace);
    return this.#pods.get(pod.id)?.programs.get(program)?.user ?? { uid: id, gid: id, groups: [] };
  }

  /** The defaults for what a program does not choose. If that includes the user, the files in its own volumes become that user's. */
  async defaultsFor(pod: Pod, start: Start): Promise<RunUser> {
    const own = await this.#accounts.idOf(pod.namespace);
    const { user, mounts } = start.spec;
    if (user?.uid !== undefined) return { uid: own, gid: own, groups: [] };
    const programs = this.#pods.get(pod.id)?.programs;
    // The programs of a pod share files and signal each other.
    const beside = start.running.map((name) => programs?.get(name)?.user.uid);
    const joined = [own, nobodyId].find((id) => beside.includes(id));
    const wanted =
      joined ?? ((await this.#mayFailOverToNobody(own, start)) || (await needsNobody(own, start)) ? nobodyId : own);
    const others = [...new Set([namespaceIds, this.#accounts.range])].flatMap(({ from, to }) =>
      isInRange(own, { from, to })
        ? [
            { from, to: own - 1 },
            { from: own + 1, to },
          ]
        : [{ from, to }],
    );
    let uid = wanted;
    for (const mount of mounts.filter(({ belongsTo }) => belongsTo !== undefined)) {
      const isAlone = mount.belongsTo === "pod" && !(beside.includes(own) && beside.includes(nobodyId));
      const owners = isAlone ? [...others, only(wanted === own ? nobodyId : own)] : others;
      if ((await this.#takeOver(mount, owners, wanted, start)) === nobodyId) uid = nobodyId;
    }
    return { uid, gid: own, groups: uid === nobodyId && mounts.length > 0 ? [nobodyId] : [] };
  }

  /** Reserves a user and group for the pod's namespace. Throws `RUNTIME_FORBIDDEN_USER` if they would open the processes of another. */
  reserve(pod: Pod, program: string, user: RunUser, ownId: number): void {
    const foreign = [user.uid, user.gid, ...user.groups].find(
      (id) => id !== ownId && [namespaceIds, this.#accounts.range].some((range) => isInRange(id, range)),
    );
    if (foreign !== undefined)
      refuse(`the id ${foreign} is reserved for other namespaces; that of ${pod.namespace} is ${ownId}`);
    const isReservedBy = ({ programs }: PodUsers): boolean =>
      programs.values().some((one) => one.isReserved && one.user.uid === user.uid && one.user.gid === user.gid);
    if (this.#pods.values().some((other) => other.namespace !== pod.namespace && isReservedBy(other)))
      refuse(
        `a pod of another namespace runs as user ${user.uid} and group ${user.gid} on this node, and each could read the other's Secrets: choose another user or group, or remove runAsGroup`,
      );
    this.#programsOf(pod).set(program, { user, isReserved: true });
  }

  /** Learns of a run that an earlier daemon has started. */
  adopt(pod: Pod, { program, command: { user }, reservesUser = false }: StartRun): void {
    if (user !== undefined) this.#programsOf(pod).set(program, { user, isReserved: reservesUser });
  }

  /** True if a program of the pod has been started. */
  knows(pod: string): boolean {
    return this.#pods.has(pod);
  }

  release(pod: string): void {
    this.#pods.delete(pod);
  }

  #programsOf({ id, namespace }: Pod): PodUsers["programs"] {
    return this.#pods.getOrInsertComputed(id, () => ({ namespace, programs: new Map() })).programs;
  }

  /** True if a program writes to a volume that a node of an earlier release may get next, and has no files that only its namespace's user can open. */
  async #mayFailOverToNobody(ownId: number, { spec: { mounts }, signal }: Start): Promise<boolean> {
    const volumes = mounts.filter(({ isDevice }) => isDevice !== true);
    if (!volumes.some(({ isExternal, readOnly }) => isExternal === true && !readOnly)) return false;
    if ((await this.#options.hasEarlierNodes?.()) !== true) return false;
    for (const mount of volumes.filter(({ belongsTo }) => belongsTo !== "pod"))
      if ((await findOwner(mount, [only(ownId)], signal)) !== undefined) return false;
    return true;
  }

  /** Gives the files of `owners` to the user `to`. Returns the owner whose files could not be changed. */
  async #takeOver(mount: RunMount, owners: readonly IdRange[], to: number, start: Start): Promise<number | undefined> {
    const { spec, signal } = start;
    for (let count = 0; count < maxFormerOwners; count += 1) {
      const from = await findOwner(mount, owners, signal);
      if (from === undefined) break;
      const keepsGroup = spec.user?.gid === from || spec.user?.groups?.includes(from) === true;
      try {
        await changeOwner(mount, { from, to, keepsGroup }, signal);
      } catch (error) {
        if (signal?.aborted === true) throw error;
        this.#options.logger?.warn("failed to give a volume to the user of its namespace", {
          path: mount.source,
          error,
        });
        return from;
      }
    }
    return undefined;
  }
}

/** True if a program has files of `nobody`, the default user of earlier releases, where others may need them to stay so. */
async function needsNobody(ownId: number, { spec, signal }: Start): Promise<boolean> {
  const { mounts, workingDirectory = "/", process: { formerDirectories = [] } = {} } = spec;
  for (const path of [workingDirectory, ...formerDirectories].filter((one) => hostPathOf(one, mounts) === one))
    if ((await stat(path).catch(ignore("the program has no files there")))?.uid === nobodyId) return true;
  for (const mount of mounts.filter(({ belongsTo, isDevice }) => belongsTo !== "pod" && isDevice !== true)) {
    const has = async (id: number): Promise<boolean> => (await findOwner(mount, [only(id)], signal)) !== undefined;
    if ((await has(nobodyId)) && !(await has(ownId))) return true;
  }
  return false;
}
