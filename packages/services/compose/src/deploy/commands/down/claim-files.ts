/** Moves the directories of volumes within their claims, through helper pods. */
import { FabricError } from "@revoada/fabric";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { isWithin } from "../../../storage/mounts.ts";
import type { Failure } from "../../api/errors.ts";
import type { ProjectApi } from "../../api/project-api.ts";
import { runScript } from "../../cluster/pod-script.ts";
import type { LiveWorkload } from "../../cluster/workloads.ts";
import { ClaimPods, pathInPod } from "../../data/claim-pod.ts";
import { pullsOf } from "../../data/record-annotations.ts";
import { deletedPathOf, deletedRoot, type DeletionPart, newDeletionId, schedulePart } from "./deletions.ts";
import { claimPathOf, type DeletedVolume } from "./volume-choice.ts";

const scripts = {
  exists: '[ ! -e "$1" ] || echo yes',
  // A file is listed by its own name.
  hasFiles: '[ ! -e "$1" ] || [ -z "$(ls -A "$1")" ] || echo yes',
  // Without the test, mv would put one directory into the other. Volumes inherit the mode of their parents.
  move: '[ ! -e "$2" ] || rmdir "$2"; umask 0; mkdir -p "${2%/*}"; mv "$1" "$2"; sync -f "$2" || sync',
  list: '[ ! -d "$1" ] || ls -A "$1"',
  remove: 'rm -rf "$2"; sync -f "$1" || sync',
};

function livePathOf(place: string): string {
  const { claim, subPath } = claimPathOf(place);
  return pathInPod(claim, subPath);
}

/** A directory takes the volumes that lie in it along. */
function outermost(volumes: readonly DeletedVolume[]): readonly string[] {
  const places = [...new Set(volumes.map(({ place }) => place))];
  return places.filter((place) => !places.some((other) => other !== place && isWithin(place, other)));
}

const claimOf = ({ place }: DeletedVolume): string => claimPathOf(place).claim;

export class ClaimFiles implements AsyncDisposable {
  readonly #api: ProjectApi;
  readonly #pods: ClaimPods;

  constructor(api: ProjectApi, running: readonly LiveWorkload[], record: KubernetesObject | undefined) {
    const workloads = running.map(({ workload }) => workload);
    this.#api = api;
    this.#pods = new ClaimPods(api, "volumes", workloads, pullsOf(workloads, record));
  }

  async withFiles(volumes: readonly DeletedVolume[]): Promise<readonly DeletedVolume[]> {
    const found: DeletedVolume[] = [];
    for (const one of volumes) if (await this.#run(claimOf(one), "hasFiles", livePathOf(one.place))) found.push(one);
    return found;
  }

  /** Returns the volumes of a deletion whose files are still there. A rollback or a restore can have brought back an earlier state. */
  async stillDeleted({ id, volumes }: DeletionPart): Promise<readonly DeletedVolume[]> {
    const found: DeletedVolume[] = [];
    for (const one of volumes)
      if (await this.#run(claimOf(one), "exists", deletedPathOf(id, one.place))) found.push(one);
    return found;
  }

  /** Makes a deletion of those that have files. Each Job comes before its files, so that an interruption leaves none unlisted. */
  async setAside(volumes: readonly DeletedVolume[]): Promise<readonly DeletionPart[]> {
    const id = newDeletionId();
    const parts: DeletionPart[] = [];
    for (const [claim, own] of Map.groupBy(await this.withFiles(volumes), claimOf)) {
      parts.push(await schedulePart(this.#api, id, claim, own, await this.#podOn(claim)));
      for (const place of outermost(own)) await this.#run(claim, "move", livePathOf(place), deletedPathOf(id, place));
    }
    return parts;
  }

  async bringBack(id: string, volumes: readonly DeletedVolume[]): Promise<void> {
    for (const place of outermost(volumes))
      await this.#run(claimPathOf(place).claim, "move", deletedPathOf(id, place), livePathOf(place));
  }

  /** The ids of the deletions that have files in a claim, also of those whose Job is gone. */
  async deletionsIn(claim: string): Promise<readonly string[]> {
    return (await this.#run(claim, "list", pathInPod(claim, deletedRoot))).split("\n").filter(Boolean);
  }

  async remove(claim: string, id: string): Promise<void> {
    await this.#run(claim, "remove", pathInPod(claim, ""), deletedPathOf(id, `claim ${claim}`));
  }

  /** Removes what is left of deletions whose volumes are back: empty directories, and the Jobs. */
  async finish(parts: readonly DeletionPart[]): Promise<void> {
    for (const { id, job, volumes } of parts) {
      for (const claim of new Set(volumes.map(claimOf))) await this.remove(claim, id);
      await this.#api.delete(job);
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#pods[Symbol.asyncDispose]();
  }

  #podOn(claim: string): Promise<Pod> {
    return this.#pods.on(claim, failureIn(claim));
  }

  async #run(claim: string, name: keyof typeof scripts, ...words: readonly string[]): Promise<string> {
    const pod = await this.#podOn(claim);
    return runScript(this.#api, { pod, script: scripts[name], words, failure: failureIn(claim) });
  }
}

function failureIn(claim: string): Failure {
  return (why) =>
    new FabricError(
      "COMPOSE_COPY_FAILED",
      `cannot work on the files of the claim ${claim}: ${why}. Repeat the command once that is mended`,
    );
}
