/** Takes the point before an `up`, and names it if that fails. */
import { FabricError, isFabricError } from "@revoada/fabric";
import { ignore } from "@revoada/utils";
import { isLocal } from "../../storage/claims.ts";
import { note } from "../api/caller.ts";
import type { Step } from "../cluster/rollout.ts";
import { serviceOf } from "../cluster/workloads.ts";
import { claimsIn } from "../data/claims.ts";
import { backupsAdvice, findHistory, type ProjectWithHistory } from "../history/project-history.ts";
import { type PointCause, takePoint } from "../history/take-point.ts";
import { noteUnfinished, settleUpdate } from "../history/unfinished-update.ts";
import { noteUnsavedChange } from "../history/unsaved-change.ts";
import type { DeployOptions } from "./options.ts";
import type { Survey } from "./survey.ts";
import { pointCauseOf } from "./update-point.ts";

const changedBy = (steps: readonly Step[]): readonly string[] =>
  steps.flatMap(({ workload, isChanged }) => (isChanged ? serviceOf(workload) : []));

/** One `up`'s part in the history of its project. */
export class UpdateHistory {
  readonly #project: ProjectWithHistory;
  readonly #found: Survey;
  readonly #options: DeployOptions;
  /** What earlier commands have left unfinished. */
  #earlier: readonly string[] | undefined;
  #unfinished: readonly string[] | undefined;
  #occasion: PointCause | undefined;
  #isChanging = false;
  #point: number | undefined;

  constructor(project: ProjectWithHistory, found: Survey, options: DeployOptions) {
    this.#project = project;
    this.#found = found;
    this.#options = options;
  }

  /** After the pulls, and before the first change. Rejects with `COMPOSE_REFUSED`. */
  async beforeChange(steps: readonly Step[]): Promise<void> {
    const { api, history } = this.#project;
    if (this.#found.record === undefined) return;
    this.#occasion = await pointCauseOf(api, this.#found, steps, this.#earlier !== undefined, history);
    if (this.#occasion === undefined) return;
    if (this.#options.skipsSnapshot !== true) this.#point = await takePoint(this.#project, this.#occasion);
    if (this.#point === undefined) await noteUnsavedChange(api, history);
  }

  /** Before the first change of services or data. An `up` that ends earlier leaves the app as it has worked. */
  async beforeInstall(steps: readonly Step[]): Promise<void> {
    if (this.#occasion === undefined) return;
    if (this.#occasion.reason === "update" || this.#earlier !== undefined) await this.#noteBegun(steps);
    this.#isChanging = true;
  }

  /** Once the record exists. What a first `up` leaves if it fails has never worked. */
  async beforeRollout(steps: readonly Step[]): Promise<void> {
    const { record, translation } = this.#found;
    if (record === undefined && !claimsIn(translation).some(isLocal)) await this.#noteBegun(steps);
  }

  /** Runs the whole deployment. */
  async around<T>(deploy: () => Promise<T>): Promise<T> {
    const { api } = this.#project;
    this.#earlier = await settleUpdate(this.#project, this.#found.record, this.#found.running);
    this.#unfinished = this.#earlier;
    const outcome = await deploy().catch((error: unknown) => this.#fail(error));
    if (this.#unfinished?.every((service) => !this.#found.untouched.includes(service)))
      await noteUnfinished(api, undefined);
    return outcome;
  }

  async #noteBegun(steps: readonly Step[]): Promise<void> {
    if (this.#project.history === undefined) return;
    this.#unfinished = [...(this.#unfinished ?? []), ...changedBy(steps)];
    await noteUnfinished(this.#project.api, this.#unfinished);
  }

  async #fail(cause: unknown): Promise<never> {
    const { api } = this.#project;
    const { signal } = api.caller;
    if (isFabricError(cause, "COMPOSE_REFUSED") && this.#isChanging && this.#project.history !== undefined)
      await noteUnfinished(api, this.#earlier).catch(ignore("the refusal matters more"));
    if (isFabricError(cause, "COMPOSE_REFUSED", "COMPOSE_BUSY", "COMPOSE_TAKEN_OVER", "FACE_CONFLICT")) throw cause;
    const advice = await this.#advice();
    if (advice !== undefined && signal.aborted) note(api.caller, advice);
    if (advice === undefined || signal.aborted || !isFabricError(cause)) throw cause;
    // A second plan has given it already.
    if (cause.message.includes(advice)) throw cause;
    throw new FabricError(cause.code, `${cause.message}. ${advice}`, { retryable: cause.retryable, cause });
  }

  async #advice(): Promise<string | undefined> {
    const { api, history } = this.#project;
    const own = this.#point;
    if (!this.#isChanging && this.#earlier === undefined) return undefined;
    if (history === undefined) return this.#found.claims.length > 0 ? backupsAdvice : undefined;
    // The points of a project without data end with its first claim, whose own have other numbers.
    if (this.#found.claims.length === 0 && claimsIn(this.#found.translation).length > 0) return undefined;
    const present = await findHistory(api.uninterrupted()).catch(ignore("the first error matters more"));
    const { defaultPoint, points } = present?.history ?? history;
    const isListed = own === undefined || points.some(({ number }) => number === own);
    const usual = isListed ? defaultPoint : own;
    const command = "revoada compose rollback --to";
    if (usual === undefined)
      return own === undefined ? undefined : `To go back to before this up, run: ${command} ${own}`;
    const advice = `To go back to before the update, run: ${command} ${usual}`;
    return own === undefined || own === usual ? advice : `${advice}. Point ${own} is from just before this up`;
  }
}
