/** The logins of `docker login`, as pull secrets. */
import { readFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { FabricError } from "@revoada/fabric";
import { messageOf, Mutex, unlessMissing } from "@revoada/utils";
import { runProgram } from "@revoada/utils/node";
import type { Secret } from "@revoada/workload/internal/objects";
import { loginLabel, loginName } from "../../names.ts";
import type { Caller } from "../api/caller.ts";

const hub = "docker.io";
const hubServer = "https://index.docker.io/v1/";
const helperTimeoutMs = 60_000;

interface DockerConfig {
  readonly auths?: Readonly<Record<string, object | null>>;
  readonly credsStore?: string;
  readonly credHelpers?: Readonly<Record<string, string>>;
}

function hostOf(server: string): string {
  return server.replaceAll(/^https?:\/\/|\/.*$/g, "").replace(/^(index|registry-1)\.docker\.io$/, hub);
}

export function registryOf(image: string): string {
  return /^([^/]*[.:][^/]*|localhost)\//.test(image) ? hostOf(image) : hub;
}

function parseJson<T>(text: string, source: string): Partial<T> {
  try {
    return (JSON.parse(text.trim() || "{}") ?? {}) as Partial<T>;
  } catch {
    // The parser's error could quote a password.
    throw new FabricError("CONFIG_INVALID", `${source}: expected JSON`);
  }
}

async function askHelper(caller: Caller, helper: string, server: string): Promise<object | undefined> {
  const program = `docker-credential-${helper}`;
  const result = await runProgram([program, "get"], caller, { input: server, timeoutMs: helperTimeoutMs });
  if (result?.isSuccess !== true) return undefined;
  const { Username: username, Secret: password } = parseJson<Record<string, string>>(result.stdout, program);
  if (!password) return undefined;
  return username === "<token>" ? { identitytoken: password } : { username, password };
}

/** Makes a caller answer once for each registry, and one question at a time. */
export function askingOnce(caller: Caller): (registry: string) => Promise<boolean> {
  const answers = new Map<string, Promise<boolean>>();
  const mutex = new Mutex();
  return (registry) =>
    answers.getOrInsertComputed(registry, () =>
      mutex.run(async () => !caller.signal.aborted && (await caller.mayStoreLogin?.(registry)) === true),
    );
}

/** A Secret with the user's login for this one registry, if there is one. */
export async function localLogin(caller: Caller, registry: string): Promise<Secret | undefined> {
  const { DOCKER_CONFIG: directory, HOME: home = "/" } = caller.environment;
  const path = resolve(caller.workingDirectory, directory || join(home, ".docker"), "config.json");
  const text = await readFile(path, "utf8")
    .catch(unlessMissing)
    .catch((error: unknown) => {
      throw new FabricError("CONFIG_INVALID", `${path}: ${messageOf(error)}`, { cause: error });
    });
  if (text === undefined) return undefined;
  const { auths, credsStore, credHelpers } = parseJson<DockerConfig>(text, path);
  const server = registry === hub ? hubServer : registry;
  const helper = credHelpers?.[server] ?? credsStore;
  const stored = Object.entries(auths ?? {}).find(([name]) => hostOf(name) === registry)?.[1];
  const login = (helper ? await askHelper(caller, helper, server) : undefined) ?? stored ?? {};
  if (Object.keys(login).length === 0) return undefined;
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name: loginName(registry), labels: { [loginLabel]: "true" } },
    type: "kubernetes.io/dockerconfigjson",
    data: { ".dockerconfigjson": Buffer.from(JSON.stringify({ auths: { [server]: login } })).toString("base64") },
  };
}
