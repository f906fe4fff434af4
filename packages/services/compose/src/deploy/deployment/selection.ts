/** Which services an `up` works on. It leaves the others entirely alone. */
import { unlessCode } from "@revoada/utils";
import type { ComposeProject, TranslateOptions } from "../../types.ts";
import { refusal } from "../api/errors.ts";
import { liveServicesOf, type LiveWorkload } from "../cluster/workloads.ts";
import type { ComposeProgram } from "../local/compose-program.ts";
import { configOf } from "../local/config.ts";
import type { DeployOptions } from "./options.ts";

export interface Selection {
  /** The project, also with the untouched services that are enabled or exist, because they decide where the others run. */
  readonly project: ComposeProject;
  /** The services that are neither created, updated, started nor removed. */
  readonly untouched: readonly string[];
  /** The selected services that are to be started as the cluster has them. They are among `untouched`. */
  readonly resumed: readonly string[];
  /** The services that are restarted although they have not changed. */
  readonly forced: readonly string[];
}

const servicesIn = (project: ComposeProject): readonly string[] => Object.keys(configOf(project).services ?? {});

/** The name of the service in whose pod this one runs, or its own. */
function podOwnerIn(project: ComposeProject, name: string): string {
  const mode = configOf(project).services?.[name]?.network_mode ?? "";
  return /^service:(.+)/.exec(mode)?.[1] ?? name;
}

function withDependencies(project: ComposeProject, names: readonly string[], noDeps: boolean): ReadonlySet<string> {
  const { services = {}, jobs = {} } = configOf(project);
  const found = new Set(names);
  for (const name of found) {
    found.add(podOwnerIn(project, name));
    // Only `run` starts the jobs that a job depends on.
    const needed = Object.keys(services[name]?.depends_on ?? {}).filter((other) => !(other in jobs));
    if (!noDeps) for (const other of needed) found.add(other);
  }
  // A pod is replaced as a whole.
  for (const name of Object.keys(services)) if (found.has(podOwnerIn(project, name))) found.add(name);
  return found;
}

function scaled(project: ComposeProject, scale: ReadonlyMap<string, number>): ComposeProject {
  const config = configOf(project);
  const services = Object.fromEntries(Object.entries(config.services ?? {}).filter(([, one]) => !one.triggers));
  for (const [name, replicas] of scale) {
    const service = services[name];
    if (service === undefined)
      throw refusal(`--scale: ${name} is not among the services ${Object.keys(services).join(", ")}`);
    services[name] = { ...service, deploy: { ...service.deploy, replicas } };
  }
  return { ...project, config: { ...config, services } };
}

function refuseBuilds(project: ComposeProject, names: readonly string[]): void {
  const built = names.filter((name) => configOf(project).services?.[name]?.build !== undefined);
  if (built.length === 0) return;
  const remedy = "Build with docker compose build, push the image or run revoada image import, and leave out --build";
  throw refusal(`--build: nodes build no images, such as that of ${built.join(", ")}. ${remedy}`);
}

function isManualJob(project: ComposeProject, name: string): boolean {
  const job = configOf(project).jobs?.[name];
  return job !== undefined && !job.triggers?.schedule?.length;
}

function checkTrigger(project: ComposeProject, name: string, isRun: boolean): void {
  if (isRun && configOf(project).jobs?.[name]?.triggers?.manual === false)
    throw refusal(`the job ${name} has manual: false, so only its schedule starts it`);
  if (!isRun && isManualJob(project, name))
    throw refusal(`the job ${name} has no schedule. Start it with: revoada compose run ${name}`);
}

/** `given` has the services of the enabled profiles. Rejects with `COMPOSE_REFUSED` for an unknown name. */
export async function selectForDeployment(
  program: ComposeProgram,
  given: ComposeProject,
  running: readonly LiveWorkload[],
  options: DeployOptions & Pick<TranslateOptions, "isOneOff">,
): Promise<Selection> {
  const { services: named = [], noDeps = false, removesOrphans = false, recreate, scale } = options;
  const enabled = servicesIn(given);
  const existing = running.flatMap(liveServicesOf).map(({ service }) => service);
  const others = [...new Set([...named, ...existing])].filter((name) => !enabled.includes(name));
  const inFile = others.length === 0 ? enabled : await program.allServices();
  const unknown = named.find((name) => !inFile.includes(name));
  if (unknown !== undefined) throw refusal(`there is no service ${unknown}, known: ${inFile.join(", ")}`);
  const added = others.filter((name) => inFile.includes(name));
  const read = async (more: readonly string[]): Promise<ComposeProject> =>
    more.length === 0 ? given : program.project([...enabled, ...more]);
  // The files of another profile, such as its env_file, may be gone since it has run.
  const project =
    (await read(added).catch(unlessCode("COMPOSE_INVALID"))) ??
    (await read(added.filter((name) => named.includes(name))));
  for (const name of named) checkTrigger(project, name, options.isOneOff === true);
  // What exists under the name of such a job is from an earlier version of the file, and has to go.
  const wanted = enabled.filter((name) => !isManualJob(project, name) || existing.includes(name));
  const touched =
    named.length === 0 ? withDependencies(project, wanted, true) : withDependencies(project, named, noDeps);
  const unselected = [...new Set([...servicesIn(project), ...added])].filter((name) => !touched.has(name));
  const orphans = named.length === 0 || removesOrphans ? [] : existing.filter((name) => !inFile.includes(name));
  if (options.builds) refuseBuilds(project, [...touched]);
  const resumed = recreate === "never" ? existing.filter((name) => touched.has(name)) : [];
  const isNamed = (name: string): boolean => named.length === 0 || named.includes(name);
  return {
    project: scale === undefined ? project : scaled(project, scale),
    untouched: [...unselected, ...orphans, ...resumed],
    resumed,
    forced: [...touched].filter((name) => (isNamed(name) ? recreate === "always" : options.recreatesDeps)),
  };
}
