/**
 * Who may visit a Service through Traefik. The Service has the steps of its guard, and names a middleware for each. Masters make those middlewares,
 * and Traefik has no route to a Service while one is missing.
 */
import { isRecord } from "@revoada/utils";
import type { KubernetesObject } from "../types/meta.ts";

/** On a Service: a JSON list of {@link GuardStep}. */
export const guardAnnotation = "revoada.dev/guard";
/** On a Service. An Ingress has a similar annotation, which is left to its owner. */
const middlewaresAnnotation = "traefik.ingress.kubernetes.io/service.middlewares";
/** On the middlewares that masters make. */
export const guardLabel = "revoada.dev/guard";
/** Among the `declaredFeatures` of a Node whose release keeps guards through a rollback and a restore, also if it runs no pods. */
export const guardsFeature = "ComposeGuards";
/** The IngressClass of Traefik's manifest. */
export const traefikClass = "traefik";
/** What the name of each step begins with. Hexadecimal digits follow. */
export const stepPrefix = "revoada-guard-";

/** The value of an option of a step. */
export type GuardOption = string | boolean | number | readonly string[];

/** One check that a visitor has to pass. */
export interface GuardStep {
  /** That of its middleware. A changed step has another name, so no route is served with an earlier version. */
  readonly name: string;
  /** `closed` admits nobody: it stands for a guard that could not be translated. */
  readonly type: "login" | "allow" | "forward-auth" | "closed";
  /** See {@link guardOptions}. The `sourceRange` of `allow` may have the word `lan`. */
  readonly options: Readonly<Record<string, GuardOption>>;
}

/** The options of Traefik's middlewares that a step can have. None of them reads a file of Traefik's. */
export const guardOptions: Readonly<
  Record<GuardStep["type"], Readonly<Record<string, "string" | "boolean" | "number" | "list">>>
> = {
  login: { secret: "string", realm: "string", headerField: "string", removeHeader: "boolean" },
  allow: { sourceRange: "list" },
  "forward-auth": {
    address: "string",
    trustForwardHeader: "boolean",
    authResponseHeaders: "list",
    authResponseHeadersRegex: "string",
    authRequestHeaders: "list",
    addAuthCookiesToResponse: "list",
    maxResponseBodySize: "number",
    headerField: "string",
    preserveLocationHeader: "boolean",
    authSigninURL: "string",
  },
  closed: {},
};

/** Whether a value that a user may have edited is a step. */
export function isGuardStep(value: unknown): value is GuardStep {
  if (!isRecord(value)) return false;
  const { name, type, options } = value;
  if (typeof name !== "string" || !/^revoada-guard-[\da-f]{1,32}$/.test(name)) return false;
  if (typeof type !== "string" || !Object.hasOwn(guardOptions, type) || !isRecord(options)) return false;
  return Object.entries(options).every(([key, option]) => {
    const isList = Array.isArray(option) && option.every((item) => typeof item === "string");
    return guardOptions[type as GuardStep["type"]][key] === (isList ? "list" : typeof option);
  });
}

/** The steps in a Service's annotation. A damaged one has none, so its middlewares go, and the route with them. */
export function guardOf({ metadata }: KubernetesObject): readonly GuardStep[] {
  try {
    const steps: unknown = JSON.parse(metadata.annotations?.[guardAnnotation] ?? "[]");
    return Array.isArray(steps) && steps.every(isGuardStep) ? steps : [];
  } catch {
    return [];
  }
}

/** A Service with this guard in place of its own. */
export function withGuard<T extends KubernetesObject>(service: T, steps: readonly GuardStep[]): T {
  const { annotations: all = {}, ...metadata } = service.metadata;
  const others = Object.entries(all).filter(([key]) => key !== guardAnnotation && key !== middlewaresAnnotation);
  // Traefik joins repeated hyphens, which a namespace can have.
  const names = steps.map(({ name }) => `${metadata.namespace}-${name}@kubernetescrd`.replaceAll(/-+/g, "-"));
  const own = { [guardAnnotation]: JSON.stringify(steps), [middlewaresAnnotation]: names.join() };
  const annotations = [...others, ...(steps.length === 0 ? [] : Object.entries(own))];
  return {
    ...service,
    metadata: { ...metadata, ...(annotations.length > 0 && { annotations: Object.fromEntries(annotations) }) },
  };
}
