/** Finds the Docker that the `docker` command would use, and reads from its API. Nothing here changes Docker. */
import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { get, type IncomingMessage } from "node:http";
import { connect } from "node:net";
import { join, resolve } from "node:path";
import { Duplex } from "node:stream";
import { text } from "node:stream/consumers";
import { messageOf, unlessAborted, unlessCode } from "@revoada/utils";
import type { Caller } from "../../api/caller.ts";

export const defaultHost = "unix:///var/run/docker.sock";
const timeoutMs = 20_000;

async function readJson<T>(path: string): Promise<T | undefined> {
  const json = await readFile(path, "utf8").catch(unlessCode("ENOENT", "ENOTDIR", "EACCES"));
  try {
    return JSON.parse(json?.trim() || "null") ?? undefined;
  } catch {
    // The parser's error could quote a password.
    throw new Error(`${path} is not JSON`);
  }
}

/** The address of the user's Docker, such as `unix:///run/docker.sock` or `ssh://attic`. */
export async function dockerHostOf({ environment, workingDirectory }: Caller): Promise<string> {
  const { DOCKER_HOST: host, DOCKER_CONTEXT: chosen, DOCKER_CONFIG: given, HOME: home = "/" } = environment;
  if (host) return host;
  const directory = resolve(workingDirectory, given || join(home, ".docker"));
  const name = chosen || (await readJson<{ currentContext?: string }>(join(directory, "config.json")))?.currentContext;
  if (!name || name === "default") return defaultHost;
  const path = join(directory, "contexts/meta", createHash("sha256").update(name).digest("hex"), "meta.json");
  const context = await readJson<{ Endpoints?: { docker?: { Host?: string } } }>(path);
  if (context?.Endpoints?.docker?.Host === undefined) throw new Error(`there is no context ${name}`);
  return context.Endpoints.docker.Host;
}

export function socketOf(host: string): string | undefined {
  return /^unix:\/\/(.+)/.exec(host)?.[1];
}

async function getJson<T>(connection: Duplex, path: string, signal: AbortSignal): Promise<T> {
  try {
    const response = await new Promise<IncomingMessage>((answer, reject) => {
      get({ host: "docker", path, signal, createConnection: () => connection }, answer).on("error", reject);
    });
    const body = await text(response);
    if (response.statusCode !== 200) throw new Error(`status ${response.statusCode}: ${body.trim().slice(0, 200)}`);
    return JSON.parse(body) as T;
  } finally {
    connection.destroy();
  }
}

/** Docker's own command knows SSH and the user's certificates. */
async function getThroughCommand<T>({ environment }: Caller, path: string, signal: AbortSignal): Promise<T> {
  const child = spawn("docker", ["system", "dial-stdio"], { env: environment });
  await once(child, "spawn").catch((cause: unknown) => {
    throw new Error("that needs the program docker", { cause });
  });
  const complaint = text(child.stderr);
  try {
    // @ts-expect-error Node takes a pair of its own streams too, but its types name only those of the web.
    return await getJson(Duplex.from({ readable: child.stdout, writable: child.stdin }), path, signal);
  } catch (cause) {
    child.kill();
    throw new Error((await unlessAborted(complaint, signal)).trim() || messageOf(cause), { cause });
  } finally {
    child.kill();
  }
}

/** Resolves with the JSON at a path of the API. A failed connection to a socket rejects with the system's error. */
export function askDocker<T>(caller: Caller, host: string, path: string): Promise<T> {
  const signal = AbortSignal.any([caller.signal, AbortSignal.timeout(timeoutMs)]);
  const socket = socketOf(host);
  return socket === undefined ? getThroughCommand(caller, path, signal) : getJson(connect(socket), path, signal);
}
