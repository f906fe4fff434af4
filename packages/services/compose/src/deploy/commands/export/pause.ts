/** The Kubernetes API offers no snapshot and no freeze, so the data of one instant needs stopped services. */
import { messageOf } from "@revoada/utils";
import { isPodFinished } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { isScheduled } from "../../../pod/schedule.ts";
import { note, warn } from "../../api/caller.ts";
import { refusal } from "../../api/errors.ts";
import type { ProjectApi } from "../../api/project-api.ts";
import { isHelper } from "../../cluster/helper-pods.ts";
import { startStep, stopWorkload } from "../../cluster/restart.ts";
import { rollOut } from "../../cluster/rollout.ts";
import { needsStart } from "../../cluster/service-state.ts";
import { endInOrder } from "../../cluster/stop.ts";
import {
  claimsOf,
  isJob,
  isStopped,
  type LiveWorkload,
  readLiveWorkloads,
  serviceOf,
  type Workload,
} from "../../cluster/workloads.ts";
import { checkEphemeralData } from "../../data/image-volumes.ts";

const mountsAny = (spec: Pod["spec"], claims: readonly string[]): boolean =>
  claimsOf(spec).some((claim) => claims.includes(claim));

/** A pod of an export, or one whose command is done with it. */
function isHarmless(pod: Pod): boolean {
  return isHelper(pod) && (pod.spec.containers[0]?.name === "export" || pod.metadata.deletionTimestamp !== undefined);
}

/** The pods that can write to the claims. */
async function writersOf(api: ProjectApi, claims: readonly string[]): Promise<readonly Pod[]> {
  return (await api.list<Pod>("Pod")).filter(
    (pod) => mountsAny(pod.spec, claims) && !isPodFinished(pod) && !isHarmless(pod),
  );
}

export class ExportPause {
  readonly #api: ProjectApi;
  readonly #claims: readonly string[];
  /** In the order in which they were stopped. */
  readonly #stopped: Workload[] = [];
  #generations = "";

  constructor(api: ProjectApi, claims: readonly string[]) {
    this.#api = api;
    this.#claims = claims;
  }

  get hasStopped(): boolean {
    return this.#stopped.length > 0;
  }

  /** The services to stop. Rejects with `COMPOSE_REFUSED` if a pod uses the claims that could not be started again. */
  async check(): Promise<readonly LiveWorkload[]> {
    const users = (await this.#users()).filter(({ workload }) => !isJob(workload));
    const own = users.flatMap(({ pods, oldPods }) => [...pods, ...oldPods]).map(({ metadata }) => metadata.name);
    const other = (await writersOf(this.#api, this.#claims)).find(({ metadata }) => !own.includes(metadata.name));
    if (other !== undefined)
      throw refusal(`the pod ${other.metadata.name} uses the data. Wait for its end, or stop or delete it`);
    await checkEphemeralData(this.#api, users);
    return users.filter(
      ({ workload, pods, oldPods }) =>
        !needsStart(workload) || [...pods, ...oldPods].some((pod) => !isPodFinished(pod)),
    );
  }

  async begin(): Promise<void> {
    const write = async (api: ProjectApi, workload: Workload): Promise<void> => {
      // One that is stopped already only has to end.
      if (isStopped(workload)) return;
      this.#stopped.push(workload);
      await stopWorkload(api, workload);
    };
    await endInOrder(this.#api, await this.check(), { verb: "stopping for the export", write });
    this.#generations = await this.#readGenerations();
  }

  /** Whether nothing has been started on the claims since {@link begin}. */
  async hasHeld(): Promise<boolean> {
    const isSame = (await this.#readGenerations()) === this.#generations;
    return isSame && (await writersOf(this.#api, this.#claims)).length === 0;
  }

  /** Starts what it has stopped, also after an interrupt. */
  async end(): Promise<void> {
    const api = this.#api.uninterrupted();
    try {
      const all = this.hasStopped ? await readLiveWorkloads(api) : [];
      for (const { metadata } of this.#stopped.toReversed()) {
        const live = all.find(({ workload }) => workload.metadata.uid === metadata.uid);
        if (live === undefined || !isStopped(live.workload)) continue;
        note(api.caller, `${serviceOf(live.workload)}: starting again`);
        await startStep(live).start?.(api);
      }
    } catch (error) {
      const names = this.#stopped.map(serviceOf).join(" ");
      warn(
        api.caller,
        `the app is still stopped: ${messageOf(error)}. Run: revoada compose -p ${api.namespace} start ${names}`,
      );
    }
  }

  /** Rejects with `COMPOSE_SERVICE_FAILED` or `COMPOSE_TIMEOUT` if a service does not come back. */
  async awaitServices(): Promise<void> {
    const uids = this.#stopped.map(({ metadata }) => metadata.uid);
    const started = (await this.#users()).filter(({ workload }) => uids.includes(workload.metadata.uid));
    const steps = started.map((live) => ({ workload: live.workload, live, isChanged: true, start: async () => {} }));
    await rollOut(this.#api, steps, {});
  }

  async #users(): Promise<readonly LiveWorkload[]> {
    return (await readLiveWorkloads(this.#api)).filter(({ workload }) =>
      mountsAny(workload.spec.template.spec, this.#claims),
    );
  }

  async #readGenerations(): Promise<string> {
    const versionOf = ({ workload, pods }: LiveWorkload): string =>
      `${workload.metadata.uid} ${workload.metadata.generation} ${isScheduled(workload) ? pods[0]?.metadata.uid : ""}`;
    return (await this.#users()).map(versionOf).join();
  }
}
