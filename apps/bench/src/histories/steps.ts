/** What the user of a history does. */
import { seededRandom, type SeededRandom } from "@revoada/fabric/memory";
import { drawProject, type Named, type Project, type Role, storesOf } from "./project.ts";

export const stepsPerHistory = 10;

export type Edit =
  | { readonly type: "variable"; readonly role: Role }
  | { readonly type: "config"; readonly role: "front" | "app" }
  | { readonly type: "tag" | "moved tag" }
  | { readonly type: "rename"; readonly subject: Named }
  | { readonly type: "add or remove"; readonly role: Role };

/** Without a role, a command is for the whole project. */
export type Action =
  | { readonly type: "up"; readonly role?: Role; readonly hasProfile?: true; readonly recreates?: true }
  | { readonly type: "stop" | "start" | "restart"; readonly role?: Role }
  | { readonly type: "run" | "crash"; readonly role: Role }
  | { readonly type: "down" | "pull" | "exec" | "cp" | "visit" };

/** An edit that its action does not apply waits for a later step. */
export interface Step {
  readonly edit?: Edit;
  readonly action: Action;
}

export interface History {
  readonly project: Project;
  readonly steps: readonly Step[];
}

/** A second rename brings the first name back, under which old data may wait. */
function otherName(name: string): string {
  return name.endsWith("-new") ? name.slice(0, -"-new".length) : `${name}-new`;
}

export function edited(project: Project, edit: Edit | undefined): Project {
  const { variables, configs, names, roles } = project;
  switch (edit?.type) {
    case "variable":
      return { ...project, variables: { ...variables, [edit.role]: (variables[edit.role] ?? 1) + 1 } };
    case "config":
      return { ...project, configs: { ...configs, [edit.role]: configs[edit.role] + 1 } };
    case "tag":
      return { ...project, tag: project.tag + 1 };
    case "rename":
      return { ...project, names: { ...names, [edit.subject]: otherName(names[edit.subject]) } };
    case "add or remove": {
      const others = roles.filter((role) => role !== edit.role);
      return { ...project, roles: others.length < roles.length ? others : [...roles, edit.role] };
    }
    case "moved tag":
    case undefined:
      return project;
  }
}

type Choices<T> = readonly (readonly [weight: number, choice: T])[];

function choose<T>(random: SeededRandom, choices: Choices<T>): T {
  return random.pick(choices.flatMap(([weight, choice]) => Array.from({ length: weight }, () => choice)));
}

function drawEdit(random: SeededRandom, { roles, hasVolume, bind, configDirectory }: Project): Edit {
  return choose<Edit>(random, [
    [4, { type: "variable", role: random.pick(["app", ...roles] as const) }],
    [2, { type: "config", role: "front" }],
    [configDirectory === "none" ? 0 : 2, { type: "config", role: "app" }],
    [2, { type: "tag" }],
    [2, { type: "moved tag" }],
    [2, { type: "rename", subject: "directory" }],
    [2, { type: "rename", subject: random.pick(["app", ...roles] as const) }],
    [hasVolume ? 1 : 0, { type: "rename", subject: "volume" }],
    [bind === "none" ? 0 : 1, { type: "rename", subject: "bind" }],
    [2, { type: "add or remove", role: random.pick(["worker", "init"] as const) }],
  ]);
}

function drawAction(random: SeededRandom, { roles }: Project): Action {
  const role = random.pick(roles);
  const someOrAll = random.chance(0.5) ? { role } : {};
  const hasRestore = roles.includes("restore");
  return choose<Action>(random, [
    [4, { type: "visit" }],
    [2, { type: "exec" }],
    [2, { type: "up" }],
    [2, { type: "up", role }],
    [hasRestore ? 2 : 0, { type: "up", hasProfile: true }],
    [1, { type: "up", recreates: true, ...someOrAll }],
    [1, { type: "down" }],
    [2, { type: "stop", ...someOrAll }],
    [2, { type: "start", ...someOrAll }],
    [2, { type: "restart", ...someOrAll }],
    [2, { type: "run", role: hasRestore && random.chance(0.3) ? "restore" : "app" }],
    [2, { type: "cp" }],
    [1, { type: "pull" }],
    [2, { type: "crash", role: random.pick(roles.filter((one) => one !== "init" && one !== "restore")) }],
  ]);
}

function drawStep(random: SeededRandom, project: Project): Step {
  if (random.chance(0.55)) return { action: drawAction(random, project) };
  const edit = drawEdit(random, project);
  // Until the next `up`, Docker would address containers and volumes that do not exist, and so give nothing to compare with.
  if (edit.type === "rename" || edit.type === "add or remove")
    return { edit, action: random.chance(0.2) ? { type: "up", recreates: true } : { type: "up" } };
  if (random.chance(0.4)) return { edit, action: drawAction(random, project) };
  return { edit, action: { type: edit.type === "moved tag" ? "pull" : "up" } };
}

export function drawHistory(seed: number): History {
  const random = seededRandom(seed);
  const project = drawProject(random.fork("project"), seed);
  const steps: Step[] = [];
  let current = project;
  while (steps.length < stepsPerHistory) {
    const step = drawStep(random, current);
    steps.push(step);
    current = edited(current, step.edit);
  }
  return { project, steps };
}

/** What follows `compose`. Undefined for an action that is no command. `record` is what it writes, and for `cp` a file beside the project. */
export function wordsOf(action: Action, project: Project, record: string): readonly string[] | undefined {
  const { names } = project;
  const service = "role" in action && action.role !== undefined ? [names[action.role]] : [];
  switch (action.type) {
    case "up": {
      const profile = action.hasProfile ? ["--profile", "restore"] : [];
      return [...profile, "up", "-d", ...(action.recreates ? ["--force-recreate"] : []), ...service];
    }
    case "run":
      return ["run", "--rm", "-T", ...service, ...(action.role === "app" ? ["once", record] : [])];
    case "exec":
      return ["exec", "-T", names.app, "/service", "write", record];
    case "cp":
      return ["cp", `../${record}`, `${names.app}:/${storesOf(project)[0]}/`];
    case "visit":
    case "crash":
      return undefined;
    case "down":
    case "pull":
    case "restart":
    case "start":
    case "stop":
      return [action.type, ...service];
  }
}

function describeEdit(edit: Edit, { names, roles, tag }: Project): string {
  switch (edit.type) {
    case "variable":
      return `edit the environment of ${edit.role}`;
    case "config":
      return edit.role === "front" ? "edit ./proxy" : "edit ./config";
    case "tag":
      return `change the tag to ${tag}`;
    case "moved tag":
      return `the tag ${tag} moves`;
    case "rename":
      return `rename ${edit.subject} to ${names[edit.subject]}`;
    case "add or remove":
      return `${roles.includes(edit.role) ? "add" : "remove"} ${edit.role}`;
  }
}

/** `project` has the step's edit. */
export function describeStep({ edit, action }: Step, project: Project, record: string): string {
  const event = action.type === "crash" ? `${action.role} crashes` : "a visitor writes";
  const deed = wordsOf(action, project, record)?.join(" ") ?? event;
  return edit === undefined ? deed : `${describeEdit(edit, project)}; ${deed}`;
}
