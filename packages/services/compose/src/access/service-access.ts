/** Decides who may visit one service, from its flags, its keys, its labels and the project's settings. */
import { type AccessEntry, type GuardStep, ownMiddlewaresAnnotation } from "@revoada/workload/internal/objects";
import type { Context } from "../context.ts";
import { digest } from "../names.ts";
import type { Service } from "../project.ts";
import type { Statement } from "./access-flags.ts";
import type { Past } from "./earlier-access.ts";
import type { LabelGuard } from "./label-guards.ts";
import { type ForeignGuard, type GuardObjects, stepOf } from "./steps.ts";
import { listOf } from "./values.ts";

type Texts = Readonly<Record<string, string>>;

/** The settings `login`, as the name of its Secret, and `allow`. */
export interface Rules {
  readonly login?: string | undefined;
  readonly allow?: string | undefined;
}

export interface ServiceAccess {
  /** The flags to keep. */
  readonly flags: Texts;
  readonly guard: readonly GuardStep[];
  /** The networks of a setting, which hold for published ports too. */
  readonly allow: string | undefined;
  /** The guards in its labels that nothing has replaced. It is not published while there are any. */
  readonly foreign: readonly ForeignGuard[];
  readonly isPublic: boolean;
}

/** The keys of the file. `prefix` is empty for the project's. */
export function rulesInFile({ settings }: Context, objects: GuardObjects, prefix: string): Rules {
  const users = settings.get(`${prefix}login`);
  return { login: users && objects.addLogin(listOf(users)), allow: settings.get(`${prefix}allow`) };
}

/** The kept flags after those of this run. */
export function keptFlags(kept: Texts, { login, allow, public: isPublic }: Statement): Texts {
  const isGuarding = [login, allow].some((value) => value !== undefined && value !== "none");
  const all = { ...(!isPublic && kept), ...(login && { login }), ...(allow && { allow }) };
  return Object.fromEntries(
    Object.entries(all).filter(([key, value]) => value !== "none" && !(isGuarding && key === "public")),
  );
}

/** An app would take the guard's password for one of its own. */
const loginStep = (secret: string): GuardStep => stepOf("login", { secret, removeHeader: true });
export const allowStep = (networks: string): GuardStep => stepOf("allow", { sourceRange: listOf(networks) });

/** A service's setting replaces the labels' steps of its type, and the project's. The networks come first, so that strangers cannot try passwords. */
export function guardFrom(own: Rules, project: Rules, labels: readonly GuardStep[] = []): readonly GuardStep[] {
  const ofLabels = labels.filter(({ type }) => type === "forward-auth" || type === "closed" || own[type] === undefined);
  const allow = own.allow ?? project.allow;
  // A browser sends one password.
  const login = own.login ?? (labels.some(({ type }) => type === "login") ? undefined : project.login);
  return [
    ...(allow === undefined ? [] : [allowStep(allow)]),
    ...ofLabels,
    ...(login === undefined ? [] : [loginStep(login)]),
  ];
}

export interface Inputs {
  readonly service: Service;
  readonly past: Past;
  readonly stated: Statement;
  readonly file: Rules;
  readonly project: Rules;
  readonly labels: LabelGuard;
}

export function decideAccess({ settings, report }: Context, inputs: Inputs): ServiceAccess {
  const { service, past, stated, file, project, labels } = inputs;
  const prefix = `services.${service.name}.`;
  // `--public` speaks of the guards that the service has now, not of one that is added later. The project may change its passwords and networks.
  const overruled = [
    ...guardFrom(file, {}, labels.steps).map(({ name }) => name),
    ...labels.foreign.map(({ what }) => what),
    ...guardFrom({}, project).map(({ type }) => type),
  ];
  const seen = overruled.map((one) => digest(one, 6));
  const { public: earlier, ...flags } = keptFlags(past.entry.flags, stated);
  const isFlagged = stated.public === true || (earlier !== undefined && seen.every((one) => earlier.includes(one)));
  const isInFile = settings.get(`${prefix}public`) === "true";
  if (isInFile && (file.login ?? file.allow) !== undefined)
    report.refuse(`${prefix}x-revoada.public`, "contradicts the service's login or allow");
  if (isFlagged) return { flags: { public: seen.join() }, guard: [], allow: undefined, foreign: [], isPublic: true };
  if (isInFile && (flags["login"] ?? flags["allow"]) === undefined)
    return { flags, guard: [], allow: undefined, foreign: [], isPublic: true };
  if (isInFile)
    report.warn(`${prefix}x-revoada.public`, `has no effect, as a flag has set a guard; pass --public ${service.name}`);
  for (const key of ["login", "allow"] as const)
    if (flags[key] !== undefined && file[key] !== undefined && flags[key] !== file[key])
      report.warn(
        `${prefix}x-revoada.${key}`,
        `a flag overrides it; pass --${key} ${service.name}=none to follow the file`,
      );
  const own = { login: flags["login"] ?? file.login, allow: flags["allow"] ?? file.allow };
  const foreign = labels.foreign.filter(({ kind }) => own[kind] === undefined);
  const guard = foreign.length > 0 ? [stepOf("closed", {})] : guardFrom(own, project, labels.steps);
  return { flags, guard, allow: own.allow ?? project.allow, foreign, isPublic: false };
}

const nouns = { login: "a login", allow: "an allow list", "forward-auth": "forward auth", closed: "a guard" } as const;

/** An earlier file, as after a rollback, or a renamed service must not open an app. Only a flag or the key `public` does. */
export function refuseLoss(
  { report }: Context,
  { service, past, stated }: Inputs,
  { guard, isPublic }: ServiceAccess,
  ofProject: Statement,
): void {
  const types = new Set(guard.map(({ type }) => type));
  if (isPublic || types.has("closed")) return;
  const isRemoved = (key: "login" | "allow"): boolean => (stated[key] ?? ofProject[key]) === "none";
  const isKept = ({ type }: GuardStep): boolean => {
    if (type === "closed") return guard.length > 0;
    if (type === "allow") return types.has(type) || isRemoved(type);
    return types.has("login") || types.has("forward-auth") || isRemoved("login");
  };
  const lost = past.candidates.flatMap((entry: AccessEntry) => entry.guard).find((step) => !isKept(step));
  const { name } = service;
  const hasMiddlewares = ({ annotations }: AccessEntry): boolean => ownMiddlewaresAnnotation in annotations;
  if (lost === undefined && guard.length === 0 && past.candidates.some(hasMiddlewares) && !hasMiddlewares(past.entry))
    report.refuse(
      `service ${name}`,
      `may continue one whose Ingress had middlewares, and would be published without. Say which with --rename OLD=${name}, or pass --public ${name}`,
    );
  if (lost === undefined) return;
  const key = lost.type === "allow" ? "allow" : "login";
  const without = lost.type === "closed" ? `--public ${name}` : `--${key} ${name}=none`;
  report.refuse(
    `service ${name}`,
    `has had ${nouns[lost.type]}, and would be published without. Put it back into the file, or pass --${key} ${name}=${key === "allow" ? "lan" : "USER"}. To do without it, pass ${without}`,
  );
}
