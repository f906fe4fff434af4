/** Prepares for `run` all that `up` would for the service: images, data and dependencies. The service itself is left alone. */
import { FabricError, InvariantError, isFabricError } from "@revoada/fabric";
import type { ComposeProject } from "../../../types.ts";
import { warn } from "../../api/caller.ts";
import { keyOf, type ProjectApi } from "../../api/project-api.ts";
import { rollOut, type Step } from "../../cluster/rollout.ts";
import { stateOfService } from "../../cluster/service-state.ts";
import {
  containersIn,
  dependenciesOf,
  digestOf,
  isWorkload,
  readLiveWorkloads,
  type Workload,
} from "../../cluster/workloads.ts";
import type { ImageVolumes } from "../../data/image-volumes.ts";
import { install } from "../../deployment/install.ts";
import type { DeployOptions } from "../../deployment/options.ts";
import { checkReplacedCopies } from "../../deployment/planned-imports.ts";
import { prepare, withNamespace } from "../../deployment/prepare.ts";
import { type Survey, survey } from "../../deployment/survey.ts";
import { withoutUntouched } from "../../deployment/untouched.ts";
import type { ComposeProgram } from "../../local/compose-program.ts";
import { configOf } from "../../local/config.ts";
import { asPublished } from "../../network/client-address.ts";
import type { ServiceSource } from "./one-off-pod.ts";

/** A service whose surroundings have been checked. */
export interface RunContext {
  /** As translated. */
  readonly source: ServiceSource;
  /** The jobs in its `depends_on`, which are not among the dependencies that `setUp` starts. */
  readonly jobs: readonly { readonly name: string; readonly mustComplete: boolean }[];
  /** Pulls, imports, records the settings and starts the dependencies. Resolves with the service as it is to run. */
  setUp(): Promise<ServiceSource>;
}

function sourceOf({ project, translation }: Survey, service: string): ServiceSource {
  const { objects, services } = translation;
  const { kind, objectName, container: name } = services.find((one) => one.name === service) ?? {};
  const workload = objects.filter(isWorkload).find((one) => keyOf(one) === `${kind} ${objectName}`);
  const container = workload && containersIn(workload).find((one) => one.name === name);
  const config = configOf(project).services?.[service];
  if (!workload || !container || !config) throw new InvariantError(`the translation lacks the service ${service}`);
  const anonymous = (translation.volumes ?? [])
    .map(({ volume }) => volume)
    .filter((volume) => volume.startsWith(`${service}/`));
  return {
    workload,
    container,
    config,
    objects,
    anonymousTargets: anonymous.map((volume) => volume.slice(service.length)),
  };
}

/** The service keeps its names, hosts and ports. Its workload is listed only for the images and claims that it needs. */
async function sparing(api: ProjectApi, found: Survey, workload: Workload): Promise<Survey> {
  const members = found.translation.services.filter(({ objectName }) => objectName === workload.metadata.name);
  const untouched = [...found.untouched, ...members.map(({ name }) => name)];
  checkReplacedCopies(found.imports, found.running, untouched);
  const others = await withoutUntouched(api, found.translation, untouched, found.running);
  return { ...found, untouched, translation: { ...others, objects: [...others.objects, workload] } };
}

/** Under the service's tag, a node that has taken it over may find newer bytes than it runs. */
function withImageOf({ workload, live }: Step, source: ServiceSource): ServiceSource {
  const container = containersIn(workload).find(({ name }) => name === source.container.name) ?? source.container;
  const { name, image = "", imagePullPolicy } = container;
  const pod = live?.pods.find(({ spec }) => spec.containers.some((one) => one.name === name && one.image === image));
  const digest = pod && digestOf(pod, name);
  const isOpen = imagePullPolicy === "IfNotPresent" && !image.includes("@") && digest?.startsWith("@");
  return { ...source, workload, container: isOpen ? { ...container, image: image + digest } : container };
}

async function areMet(api: ProjectApi, workload: Workload): Promise<boolean> {
  const running = await readLiveWorkloads(api);
  return dependenciesOf(workload).every(({ name, condition }) => {
    const live = running.find((one) => one.workload.metadata.name === name);
    const enough = condition === "started" ? ["started", "crashed", "failed", "ready"] : ["ready"];
    return live !== undefined && enough.includes(stateOfService(live).phase);
  });
}

/** A dependency may fail until this very command has set up its database. Docker asks only for the conditions of `depends_on`. */
async function startDependencies(api: ProjectApi, steps: readonly Step[], own: Step): Promise<void> {
  const others = steps.filter((step) => step !== own);
  if (others.length === 0) return;
  try {
    await rollOut(api, others, { failsIfUnhealthy: true, dependant: own.workload });
  } catch (error) {
    if (!isFabricError(error, "COMPOSE_SERVICE_FAILED")) throw error;
    if (await areMet(api, own.workload)) return warn(api.caller, error.message);
    throw new FabricError(error.code, `${error.message}. To run without dependencies, add --no-deps`, { cause: error });
  }
}

/** Changes nothing. Rejects with `COMPOSE_REFUSED`. */
export async function planRunContext(
  api: ProjectApi,
  program: ComposeProgram,
  project: ComposeProject,
  service: string,
  options: DeployOptions,
  known: ImageVolumes = new Map(),
): Promise<RunContext> {
  const whole = await survey(api, program, project, { ...options, services: [service], isOneOff: true }, known);
  const source = sourceOf(whole, service);
  const found = await sparing(api, whole, source.workload);
  // Commands may run side by side. Only an import must not.
  const sparesHelpers = found.imports.every(({ isCopy }) => isCopy);
  return {
    source,
    jobs: Object.entries(source.config.depends_on ?? {})
      .filter(([name]) => name in (configOf(whole.project).jobs ?? {}))
      .map(([name, { condition }]) => ({ name, mustComplete: condition === "service_completed_successfully" })),
    async setUp() {
      const { steps, imageVolumes } = await prepare(api, found, undefined, { ...options, sparesHelpers });
      if (steps === undefined)
        return withNamespace(api, found, async () =>
          (await planRunContext(api, program, project, service, options, new Map([...known, ...imageVolumes]))).setUp(),
        );
      const own = steps.find(({ workload }) => keyOf(workload) === keyOf(source.workload));
      if (own === undefined) throw new InvariantError(`the plan lacks the service ${service}`);
      await install(
        api,
        { ...found, translation: await asPublished(api, found.translation, found.nodes) },
        steps,
        imageVolumes,
      );
      await startDependencies(api, steps, own);
      return withImageOf(own, source);
    },
  };
}
