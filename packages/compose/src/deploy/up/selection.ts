/** Which services an `up` works on. It leaves the others entirely alone. */
import type { ComposeProject } from "../../types.ts";
import type { ComposeProgram } from "../local/compose-program.ts";
import { configOf } from "../local/config.ts";
import { refusal } from "../refusal.ts";
import { membersOf, type Running } from "../workloads.ts";
import type { DeployOptions } from "./options.ts";

export interface Selection {
  /** It also has the untouched services that are enabled or exist, because they decide where the others run. */
  readonly project: ComposeProject;
  /** The services that are neither created, updated, started nor removed. */
  readonly untouched: readonly string[];
}

const servicesIn = (project: ComposeProject): readonly string[] => Object.keys(configOf(project).services ?? {});

/** The name of the service in whose pod this one runs, or its own. */
function podOwnerIn(project: ComposeProject, name: string): string {
  const mode = configOf(project).services?.[name]?.network_mode ?? "";
  return /^service:(.+)/.exec(mode)?.[1] ?? name;
}

function withDependencies(project: ComposeProject, names: readonly string[], noDeps: boolean): ReadonlySet<string> {
  const { services = {} } = configOf(project);
  const found = new Set(names);
  for (const name of found) {
    found.add(podOwnerIn(project, name));
    if (!noDeps) for (const other of Object.keys(services[name]?.depends_on ?? {})) found.add(other);
  }
  // A pod is replaced as a whole.
  for (const name of Object.keys(services)) if (found.has(podOwnerIn(project, name))) found.add(name);
  return found;
}

/** `given` has the services of the enabled profiles. Rejects with `COMPOSE_REFUSED` for an unknown name. */
export async function select(
  program: ComposeProgram,
  given: ComposeProject,
  running: readonly Running[],
  { services: named = [], noDeps = false, removesOrphans = false }: DeployOptions,
): Promise<Selection> {
  const enabled = servicesIn(given);
  const existing = running.flatMap(membersOf).map(({ service }) => service);
  const others = [...new Set([...named, ...existing])].filter((name) => !enabled.includes(name));
  const inFile = others.length === 0 ? enabled : await program.allServices();
  const unknown = named.find((name) => !inFile.includes(name));
  if (unknown !== undefined) throw refusal(`there is no service ${unknown}, known: ${inFile.join(", ")}`);
  const added = others.filter((name) => inFile.includes(name));
  const project = added.length === 0 ? given : await program.project([...enabled, ...added]);
  const touched =
    named.length === 0 ? withDependencies(project, enabled, true) : withDependencies(project, named, noDeps);
  const orphans = named.length === 0 || removesOrphans ? [] : existing.filter((name) => !inFile.includes(name));
  return { project, untouched: [...servicesIn(project).filter((name) => !touched.has(name)), ...orphans] };
}
