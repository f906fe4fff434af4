/** Where Revoada is meant to differ from Docker. The Compose reference lists the same names. */
import type { Files } from "./judge.ts";
import { dependenciesOf, type Project, type Role } from "./project.ts";
import type { Action } from "./steps.ts";

/** What Docker does, by the name of the difference. */
export const differences = {
  "kept name": "Docker starts a second project from a renamed directory",
  "kept data": "Docker starts on an empty or earlier volume",
  "kept address": "Docker's nginx keeps a dead address",
  "kept services": "Docker replaces containers because a directory or volume has a new name",
  orphans: "Docker leaves services running that are no longer in the project",
  "applied files": "Docker's up does not restart a service whose read-only files have changed",
  "applied order": "Docker's up does not restart a service whose depends_on has changed",
  "unsent files": "under Docker, a crashed service restarts with local edits that no command has applied",
  "cp while down": "Docker has no container to copy to",
} as const;

export type Difference = keyof typeof differences;

/** The files to which services append. */
const appendedFiles = new Set(["records", "init"]);

/**
 * What a volume would hold if Docker had not exchanged it for another.
 *
 * @param kept - The files of the volume that the app had before.
 * @param found - The files of the other volume, now.
 * @param stale - The files that the other volume had before, if the app has had it once.
 */
export function keptFiles(kept: Files, found: Files, stale: Files = {}): Files {
  const appended = Object.entries(found)
    .filter(([name]) => appendedFiles.has(name))
    .map(([name, content]) => [name, (kept[name] ?? "") + content.slice(stale[name]?.length ?? 0)]);
  return { ...found, ...kept, ...Object.fromEntries(appended) };
}

function withDependencies(project: Project, role: Role): readonly Role[] {
  return [role, ...dependenciesOf(project, role).flatMap(([other]) => withDependencies(project, other))];
}

/** The services that an action brings up to date with their files. */
export function updatedBy(action: Action, project: Project): readonly Role[] {
  if (action.type !== "up") return [];
  return action.role === undefined ? project.roles : withDependencies(project, action.role);
}

export function hasOtherDependencies(earlier: Project, project: Project, role: Role): boolean {
  const namesIn = (one: Project): string =>
    dependenciesOf(one, role)
      .map(([other]) => one.names[other])
      .join();
  return namesIn(earlier) !== namesIn(project);
}
