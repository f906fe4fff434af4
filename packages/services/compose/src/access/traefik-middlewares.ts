/** Turns the middlewares of a router into the steps of a guard. */
import { isDeepStrictEqual } from "node:util";
import { type GuardOption, guardOptions, type GuardStep } from "@revoada/workload/internal/objects";
import { serviceNamed } from "../network/service-names.ts";
import { podOwnerOf, type Project, type Service, usesHostNetwork } from "../project.ts";
import { confinesVisitors } from "./path-guards.ts";
import { type ForeignGuard, type GuardObjects, stepOf } from "./steps.ts";
import { type Definition, localName, type TraefikLabels } from "./traefik-labels.ts";
import { listOf, loginFault, networksFault } from "./values.ts";

export interface LabelContext {
  readonly project: Project;
  readonly traefik: TraefikLabels;
  readonly objects: GuardObjects;
}

/** A middleware that does not ask who a visitor is. */
interface Harmless {
  readonly harmless: string;
  /** Set if it may keep visitors from some paths. Whether it does depends on its router. */
  readonly confinement?: ForeignGuard;
}

export type Translated = GuardStep | ForeignGuard | Harmless;

const harmless =
  /^(addprefix|buffering|circuitbreaker|compress|contenttype|encodedcharacters|errors|grpcweb|headers|inflightreq|ratelimit|redirect(regex|scheme)|replacepath(regex)?|retry|stripprefix(regex)?)$/;

export const typeOf = ({ values }: Definition): string =>
  [...new Set(values.keys().map((key) => key.split(".")[0]))].join(" and ");

/** A text names an option that a step cannot have. The caller has read `taken`. */
function optionsOf(
  { values }: Definition,
  type: GuardStep["type"],
  taken: readonly string[] = [],
): Record<string, GuardOption> | string {
  const options: Record<string, GuardOption> = {};
  for (const [path, text] of values) {
    const key = path.slice(path.indexOf(".") + 1);
    if (taken.includes(key)) continue;
    const [name, kind] = Object.entries(guardOptions[type]).find(([one]) => one.toLowerCase() === key) ?? [];
    if (name === undefined || name === "secret" || (kind === "number" && !/^-?\d+$/.test(text))) return key;
    const parsed = { string: text, list: listOf(text), boolean: /^(1|t|true)$/i.test(text), number: Number(text) };
    options[name] = parsed[kind ?? "string"];
  }
  return options;
}

function login({ objects }: LabelContext, definition: Definition): Translated {
  const { name, values } = definition;
  const users = values.get("basicauth.users") ?? "";
  const options = optionsOf(definition, "login", ["users"]);
  if (typeof options === "string") return { kind: "login", what: `the option ${options} of the middleware ${name}` };
  if (loginFault(users) !== undefined)
    return { kind: "login", what: `the middleware ${name}, whose users are not USER:HASH with each $ doubled` };
  return stepOf("login", { secret: objects.addLogin(listOf(users)), ...options });
}

function allowList(definition: Definition): Translated {
  const { name, values } = definition;
  const networks = values.get(`${typeOf(definition)}.sourcerange`) ?? "";
  // A strategy reads the address from a header, which only a proxy in front of Traefik could vouch for.
  const options = optionsOf(definition, "allow", ["sourcerange", "rejectstatuscode"]);
  if (typeof options === "string") return { kind: "allow", what: `the option ${options} of the middleware ${name}` };
  if (networksFault(networks) !== undefined)
    return { kind: "allow", what: `the middleware ${name}, whose networks "${networks}" are not valid` };
  return stepOf("allow", { sourceRange: listOf(networks) });
}

/** The service of the project that a middleware of forward auth asks. */
export function authServiceOf(project: Project, { values }: Definition): Service | undefined {
  return serviceNamed(project, URL.parse(values.get("forwardauth.address") ?? "")?.hostname ?? "");
}

function forwardAuth({ project, objects }: LabelContext, definition: Definition): Translated {
  const foreign = (what: string): ForeignGuard => ({ kind: "login", what });
  const options = optionsOf(definition, "forward-auth");
  if (typeof options === "string") return foreign(`the option ${options} of the middleware ${definition.name}`);
  const url = URL.parse(definition.values.get("forwardauth.address") ?? "");
  if (url === null || !/^https?:$/.test(url.protocol) || url.username + url.password !== "")
    return foreign(`the middleware ${definition.name}, whose address is no HTTP URL without a password`);
  const service = authServiceOf(project, definition);
  if (service === undefined) {
    const isOfDocker = !url.hostname.includes(".") || /^127\.|\.docker\.internal$/.test(url.hostname);
    const remedy = "name one of another project as SERVICE.PROJECT.svc.cluster.local";
    return isOfDocker
      ? foreign(`the middleware ${definition.name}, which asks ${url.hostname}, no service of this project (${remedy})`)
      : stepOf("forward-auth", {
          ...options,
          address: url.href.replace(/^[^/]+\/\/[^/:]+\.cluster\.local(?=[:/])/, "$&."),
        });
  }
  const owner = podOwnerOf(project, service);
  // The last dot keeps a search domain with a wildcard record from answering in its place.
  url.hostname = `${owner.objectName}.${project.namespace}.svc.cluster.local.`;
  const step = stepOf("forward-auth", { ...options, address: url.href });
  if (!usesHostNetwork(owner))
    objects.addOpening(step, owner, Number(url.port || (url.protocol === "http:" ? 80 : 443)));
  return step;
}

/** In the order in which a visitor meets them. */
export function translateMiddlewares(
  context: LabelContext,
  references: readonly string[],
  trail: readonly string[] = [],
): readonly Translated[] {
  return references.flatMap((reference): Translated | readonly Translated[] => {
    const name = localName(reference);
    const foreign = (why: string): ForeignGuard => ({ kind: "login", what: `the middleware ${reference}, ${why}` });
    const [definition, ...others] = context.traefik.middlewares.filter((one) => one.name === name);
    if (definition === undefined) return foreign("which this project's labels do not define");
    if (others.some(({ values }) => !isDeepStrictEqual(values, definition.values)))
      return foreign("which two services define differently");
    if (trail.includes(name)) return foreign("which contains itself");
    const type = typeOf(definition);
    if (type === "chain")
      return translateMiddlewares(context, listOf(definition.values.get("chain.middlewares") ?? ""), [...trail, name]);
    if (type === "basicauth") return login(context, definition);
    if (type === "ipallowlist" || type === "ipwhitelist") return allowList(definition);
    if (type === "forwardauth") return forwardAuth(context, definition);
    if (confinesVisitors(type, definition.values))
      return { harmless: type, confinement: foreign(`whose ${type} may keep visitors from some paths`) };
    return harmless.test(type) ? { harmless: type } : foreign(`of the type ${type}`);
  });
}
