/** The Compose project of a history, as its user has it at one moment. */
import type { SeededRandom } from "@revoada/fabric/memory";
import { hubAddress } from "../volumes/server.ts";
import { frontImage } from "./images.ts";

export const registryPort = 5000;

/** What a service does, whatever it is called. */
export type Role = "front" | "app" | "worker" | "init" | "restore";

/** What has a name that a history can change. */
export type Named = Role | "directory" | "volume" | "bind";

/** Where the app has its named volume, its `./data`, and the VOLUME of its image. */
export type Store = "volume" | "bind" | "state";

export interface Project {
  /** Unique in a campaign. It names the first directory, the image and the processes. */
  readonly id: string;
  readonly port: number;
  readonly names: Readonly<Record<Named, string>>;
  /** Whether the file has `name`. Otherwise the project is named after its directory. */
  readonly hasOwnName: boolean;
  readonly roles: readonly Role[];
  readonly restart: Readonly<Partial<Record<Role, string | undefined>>>;
  readonly initRuns: "before the app" | "with the app" | "after the app" | "by itself";
  readonly hasVolume: boolean;
  readonly bind: "none" | "absent at first" | "filled";
  readonly hasImageVolume: boolean;
  /** The read-only directory of all services but the front, which has its own. */
  readonly configDirectory: "none" | "small" | "large";
  readonly proxy: "plain" | "resolver";
  /** Whether nginx asks for an alias of the app. */
  readonly usesAlias: boolean;
  readonly tag: number;
  /** Each edit counts up. */
  readonly variables: Readonly<Partial<Record<Role, number>>>;
  readonly configs: { readonly front: number; readonly app: number };
}

export function drawProject(random: SeededRandom, seed: number): Project {
  const id = `seed-${seed}`;
  const optional = (["worker", "init", "restore"] as const).filter(() => random.chance(0.6));
  const lasting = (): string | undefined => random.pick([undefined, "unless-stopped", "always", "on-failure"]);
  const ending = (): string | undefined => random.pick([undefined, "on-failure", "no"]);
  const hasVolume = random.chance(0.7);
  const bind = random.pick(["none", "absent at first", "filled", "filled"] as const);
  const roles = { front: "front", app: "app", worker: "worker", init: "init", restore: "restore" };
  return {
    id,
    port: 20_000 + (seed % 10_000),
    names: { ...roles, directory: id, volume: "store", bind: "data" },
    hasOwnName: random.chance(0.4),
    roles: ["front", "app", ...optional],
    restart: { front: lasting(), app: lasting(), worker: lasting(), init: ending(), restore: ending() },
    initRuns: random.pick(["before the app", "with the app", "after the app", "by itself"] as const),
    hasVolume,
    bind,
    hasImageVolume: random.chance(0.5) || (!hasVolume && bind === "none"),
    configDirectory: random.pick(["none", "small", "small", "large"] as const),
    proxy: random.pick(["plain", "resolver"] as const),
    usesAlias: random.chance(0.4),
    tag: 1,
    variables: {},
    configs: { front: 1, app: 1 },
  };
}

export function storesOf({ hasVolume, bind, hasImageVolume }: Project): readonly Store[] {
  const has = { volume: hasVolume, bind: bind !== "none", state: hasImageVolume };
  return (["volume", "bind", "state"] as const).filter((store) => has[store]);
}

export function repositoryOf({ id }: Project): string {
  return `histories/${id}`;
}

/** Where its machine collects the runs of its services. Unlike other absolute paths, one in `/run` does not change how Revoada places them. */
export function journalOf({ id }: Project): string {
  return `/run/journals/${id}`;
}

function upstreamOf({ usesAlias, names }: Project): string {
  return usesAlias ? "backend" : names.app;
}

/** What a service that starts now finds in its read-only directory. */
export function configOf(project: Project, role: Role): string {
  if (role === "front") return `${project.configs.front}-${upstreamOf(project)}`;
  return project.configDirectory === "none" ? "" : String(project.configs.app);
}

/** The services that a service waits for, with their conditions. */
export function dependenciesOf({ roles, initRuns }: Project, role: Role): readonly (readonly [Role, string])[] {
  if (role === "front" || (role === "init" && initRuns === "after the app")) return [["app", "service_started"]];
  if (role !== "app" || !roles.includes("init")) return [];
  if (initRuns === "before the app") return [["init", "service_completed_successfully"]];
  return initRuns === "with the app" ? [["init", "service_started"]] : [];
}

function mountsOf({ names, hasVolume, bind, configDirectory }: Project, role: Role): readonly string[] {
  if (role === "front") return ["./proxy:/etc/proxy:ro"];
  return [
    ...(hasVolume && role !== "worker" ? [`${names.volume}:/volume`] : []),
    ...(bind !== "none" && role !== "worker" ? [`./${names.bind}:/bind`] : []),
    ...(configDirectory === "none" ? [] : ["./config:/config:ro"]),
  ];
}

function serviceOf(project: Project, role: Role): object {
  const image = role === "front" ? frontImage : `${repositoryOf(project)}:${project.tag}`;
  const dependencies = dependenciesOf(project, role).map(([other, condition]) => [project.names[other], { condition }]);
  return {
    image: `${hubAddress}:${registryPort}/${image}`,
    command: [role, project.id],
    environment: { VARIABLE: String(project.variables[role] ?? 1) },
    restart: project.restart[role],
    stop_grace_period: "2s",
    volumes: [...mountsOf(project, role), `${journalOf(project)}:/journal`],
    ...(dependencies.length > 0 && { depends_on: Object.fromEntries(dependencies) }),
    ...(role === "front" && { ports: [`${project.port}:80`] }),
    ...(role === "app" && project.usesAlias && { networks: { default: { aliases: [upstreamOf(project)] } } }),
    ...(role === "restore" && { profiles: ["restore"] }),
  };
}

function proxyConfig(project: Project): string {
  const url = `http://${upstreamOf(project)}:8000`;
  const pass =
    project.proxy === "plain"
      ? `proxy_pass ${url};`
      : `resolver 127.0.0.11 valid=1s; set $app ${url}; proxy_pass $app;`;
  return `# version ${configOf(project, "front")}
user nobody nogroup;
pid /tmp/proxy.pid;
events {}
http {
  access_log off;
  proxy_connect_timeout 1s;
  resolver_timeout 2s;
  server { listen 80; location / { ${pass} } }
}
`;
}

/** The files that its user edits, by their paths in its directory. */
export function filesOf(project: Project): Readonly<Record<string, string>> {
  const { id, names, roles, hasOwnName, hasVolume, configDirectory } = project;
  const compose = {
    ...(hasOwnName && { name: id }),
    services: Object.fromEntries(roles.map((role) => [names[role], serviceOf(project, role)])),
    ...(hasVolume && { volumes: { [names.volume]: {} } }),
  };
  return {
    "compose.yaml": JSON.stringify(compose, undefined, 2),
    "proxy/proxy.conf": proxyConfig(project),
    ...(configDirectory !== "none" && { "config/version": configOf(project, "app") }),
    ...(configDirectory === "large" && { "config/table": "0123456789".repeat(120_000) }),
  };
}

export function describeProject(project: Project): string {
  const { roles, restart, initRuns, bind, configDirectory, proxy, usesAlias } = project;
  const parts = [
    roles.map((role) => `${role} (restart: ${restart[role] ?? "absent"})`).join(", "),
    `an init runs ${initRuns}`,
    `nginx: ${proxy}${usesAlias ? ", by an alias" : ""}`,
    project.hasOwnName && "a name in the file",
    project.hasVolume && "a named volume",
    bind !== "none" && `./data, ${bind}`,
    project.hasImageVolume && "a VOLUME",
    configDirectory !== "none" && `a ${configDirectory} ./config`,
  ];
  return parts.filter(Boolean).join("; ");
}
